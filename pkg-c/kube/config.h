/* Where the API server is and who we are, from what the kubelet gives each pod. */
#ifndef TD_KUBE_CONFIG_H
#define TD_KUBE_CONFIG_H

#include "base/error.h"

#define TD_NAMESPACE_MAX 64 /* with its 0 */

struct td_kube_config {
	char *server;	  /* "https://10.0.0.1:443", no slash at the end */
	char *namespace_; /* ours; "" until the account's files have said it. TD_NAMESPACE_MAX
			     bytes, borrowed */
	char *ca_file;
	char *token_file; /* read for each request, so that rotation needs no restart; NULL: no
			     token is shown */
	char *namespace_file;
};

/* From KUBERNETES_SERVICE_HOST and _PORT, and the folder in which the kubelet mounts the service
 * account's files: these may come later. namespace_: "", or as it was found before. *ret must be
 * freed with td_kube_config_done in any case. */
enum td_error_code td_kube_config_load(struct td_kube_config *ret, const char *folder,
				       char namespace_[TD_NAMESPACE_MAX], struct td_error *err);

/* Reads the namespace, unless it is known. TD_OK: the account's other files are there, too, and
 * make sense; else the error names the file. */
enum td_error_code td_kube_config_check_service_account(struct td_kube_config *config,
							struct td_error *err);

void td_kube_config_done(struct td_kube_config *config);

/* The header for a token: "Authorization: Bearer ...". NULL with *err set: no token looks like
 * that. Free with td_secret_free. */
char *td_kube_token_header(const char *token, struct td_error *err);

#endif
