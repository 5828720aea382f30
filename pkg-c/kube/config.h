/* The in-cluster configuration: the API server's address, and the pod's ServiceAccount. */
#ifndef TD_KUBE_CONFIG_H
#define TD_KUBE_CONFIG_H

#include "base/error.h"

/* The size of a buffer for a namespace's name, including the terminator. */
#define TD_NAMESPACE_MAX 64

struct td_kube_config {
	/* The API server's URL without a trailing slash, such as "https://10.0.0.1:443". */
	char *server;
	/* This pod's namespace, or "" until it is known. The buffer is borrowed. */
	char *namespace_;
	char *ca_file;
	/* The token is read for each request, so it can be rotated. NULL: no token is sent. */
	char *token_file;
	char *namespace_file;
};

/* Builds the configuration from KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT.
 *
 * `folder` is where the kubelet mounts the ServiceAccount's files, which need not exist yet.
 * `namespace_` is the pod's namespace or "", and must outlive *ret. */
enum td_error_code td_kube_config_load(struct td_kube_config *ret, const char *folder,
				       char namespace_[TD_NAMESPACE_MAX], struct td_error *err);

/* Reads the namespace if it is not known yet, and checks that the CA file is readable and the token
 * is well-formed. An error names the file that is at fault. */
enum td_error_code td_kube_config_check_service_account(struct td_kube_config *config,
							struct td_error *err);

/* Returns the header "Authorization: Bearer TOKEN", or NULL with *err set if the token is
 * malformed. Free the header with td_secret_free(). */
char *td_kube_token_header(const char *token, struct td_error *err);

#endif
