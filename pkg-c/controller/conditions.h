/* What answers of the API server mean for the conditions of a SidecarTemplate: in words, with the way out. Pure. */
#ifndef TD_CONTROLLER_CONDITIONS_H
#define TD_CONTROLLER_CONDITIONS_H

#include "controller/workloads.h"
#include "controller/sidecartemplate.h"

/* No answer: the other side is silent, has too much to do, or has failed. That is neither a yes nor a no. */
bool td_finding_is_silence(const struct td_error *err);

/* TD_CONDITION_POD_RECREATED. pod: the whole object; NULL: there is none. */
void td_find_maker(struct td_condition *ret, const struct td_makers *makers, const json_t *pod);

/* TD_CONDITION_POD_ADMITTED. answer: what the API server has made of a new pod in a dry run; NULL: err is its refusal. pod: the old one. */
void td_find_admission(struct td_condition *ret, const struct td_template *template, const json_t *pod, const json_t *answer,
		       const struct td_error *err);

/* The API server names one full quota, and another one may be too small. quotas: their list; NULL: it may not be read. new_pod: with its sidecar. */
void td_find_quotas(struct td_condition *admission, const json_t *quotas, const json_t *old_pod, const json_t *new_pod);

/* TD_CONDITION_EVICTION_ALLOWED, by the answer to a dry run. */
void td_find_eviction(struct td_condition *ret, const struct td_error *err);

/* TD_CONDITION_PEERS_FOUND. service: the one that gives the pods their DNS names. */
void td_find_peers(struct td_condition *ret, const json_t *service, const struct td_error *err);

/* TD_CONDITION_SIDECARS_AUTHORIZED, by the answer to a request with the sidecars' token. secret: its Secret. err NULL: it has none. */
void td_find_token(struct td_condition *ret, const char *secret, const struct td_error *err);

struct td_pods_seen {
	const struct td_template *template;
	const char *selector;	   /* of the pods */
	int64_t count, there;	   /* how many there should be, and are */
	const char *scale;	   /* as in struct td_makers */
	const json_t *pod;	   /* one of them; NULL: not read yet */
	json_t *const *makers;	   /* lists, as td_makers_read() takes them */
	const char *ticdc_address; /* where TiCDC is asked */
	bool has_neighbours;	   /* the namespace has other SidecarTemplates */
	bool is_silent;		   /* no TiCDC answers there */
};

/* TD_CONDITION_PODS_FOUND */
void td_find_pods(struct td_condition *ret, const struct td_pods_seen *seen);

#endif
