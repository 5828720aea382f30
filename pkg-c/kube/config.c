/* Reads the in-cluster configuration from the environment and the ServiceAccount's files. */
#include "kube/config.h"

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_ipv6_address(const char *host)
{
	return strchr(host, ':') != NULL;
}

enum td_error_code td_kube_config_load(struct td_kube_config *ret, const char *folder,
				       char namespace_[TD_NAMESPACE_MAX], struct td_error *err)
{
	const char *host = getenv("KUBERNETES_SERVICE_HOST");
	const char *port = getenv("KUBERNETES_SERVICE_PORT");

	*ret = (struct td_kube_config){.namespace_ = namespace_};
	if (!host || !*host || !port || !*port)
		return td_error_set(err, TD_ERR_INVALID,
				    "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not "
				    "set: this program must run in a Kubernetes pod");
	if (is_ipv6_address(host))
		ret->server = td_asprintf("https://[%s]:%s", host, port);
	else
		ret->server = td_asprintf("https://%s:%s", host, port);
	ret->ca_file = td_asprintf("%s/ca.crt", folder);
	ret->token_file = td_asprintf("%s/token", folder);
	ret->namespace_file = td_asprintf("%s/namespace", folder);
	return TD_OK;
}

static enum td_error_code read_namespace(struct td_kube_config *config, struct td_error *err)
{
	char *text = td_file_read_trimmed(config->namespace_file, err);

	if (text && (!*text || strlen(text) >= TD_NAMESPACE_MAX))
		(void)td_error_set(err, TD_ERR_INVALID, "%s: not the name of a namespace: \"%s\"",
				   config->namespace_file, text);
	else if (text)
		(void)td_strlcpy_utf8(config->namespace_, TD_NAMESPACE_MAX, text);
	td_secret_free(text);
	return err->code;
}

enum td_error_code td_kube_config_check_service_account(struct td_kube_config *config,
							struct td_error *err)
{
	char *token, *header;

	td_error_clear(err);
	if (!config->namespace_[0] && read_namespace(config, err) != TD_OK)
		return err->code;
	if (access(config->ca_file, R_OK) != 0)
		return td_error_set(err, TD_ERR_SYSTEM, "%s: %s", config->ca_file, strerror(errno));
	token = td_file_read_trimmed(config->token_file, err);
	header = token ? td_kube_token_header(token, err) : NULL;
	if (token && !header)
		td_error_wrap(err, "%s", config->token_file);
	td_secret_free(header);
	td_secret_free(token);
	return err->code;
}

static bool is_visible_ascii(const char *text)
{
	for (const char *c = text; *c; c++)
		if (*c <= ' ' || *c > '~')
			return false;
	return true;
}

char *td_kube_token_header(const char *token, struct td_error *err)
{
	if (!token[0]) {
		(void)td_error_set(err, TD_ERR_INVALID, "the token is empty");
		return NULL;
	}
	/* A newline in the token would start another header. */
	if (!is_visible_ascii(token)) {
		(void)td_error_set(err, TD_ERR_INVALID, "the token contains an invalid character");
		return NULL;
	}
	return td_asprintf("Authorization: Bearer %s", token);
}
