/* Rejects values with which a sidecar would start, but could never drain its pod, or would
 * expose tokens. */
#include "settings/validate.h"

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* A lower --pause-lagging-seconds would pause healthy changefeeds. */
#define LAG_LIMIT_MIN_S 10

static bool is_host_character(char c, bool is_ipv6)
{
	if (is_ipv6)
		return isxdigit((unsigned char)c) || strchr(":.", c);
	return isalnum((unsigned char)c) || strchr("-._", c);
}

/* True if the text can be a DNS name, an IPv4 address, or an IPv6 address in brackets. */
static bool is_host(const char *text, size_t len)
{
	bool is_ipv6 = len > 2 && text[0] == '[' && text[len - 1] == ']';
	size_t bracket_len = is_ipv6 ? 1 : 0;

	if (len == 0 || len > 253)
		return false;
	for (size_t i = bracket_len; i < len - bracket_len; i++)
		if (!is_host_character(text[i], is_ipv6))
			return false;
	return true;
}

static bool is_host_and_port(const char *text)
{
	const char *colon = strrchr(text, ':');
	int64_t port;

	if (!colon || !is_host(text, (size_t)(colon - text)))
		return false;
	return td_parse_int64(colon + 1, 1, 65535, &port);
}

static enum td_error_code check_address(const char *flag, const char *value, struct td_error *err)
{
	if (!value[0] || is_host_and_port(value))
		return TD_OK;
	return td_error_set(err, TD_ERR_INVALID,
			    "--%s must be host:port without http://, such as 127.0.0.1:8300 or "
			    "[::1]:8300, not \"%s\"",
			    flag, value);
}

/* Checks that a file could be read and is not empty, and frees its content, `text`. If the read
 * failed, `text` is NULL and *err is already set. */
static enum td_error_code check_file(const char *flag, const char *path, char *text,
				     struct td_error *err)
{
	if (text && !text[0])
		(void)td_error_set(err, TD_ERR_INVALID, "%s: is empty", path);
	td_secret_free(text);
	if (err->code == TD_OK)
		return TD_OK;
	td_error_wrap(err, "--%s", flag);
	return err->code;
}

static enum td_error_code check_pem(const char *flag, const char *path, struct td_error *err)
{
	return path[0] ? check_file(flag, path, td_file_read(path, TD_PEM_MAX, err), err) : TD_OK;
}

static enum td_error_code check_credential(const char *flag, const char *path, struct td_error *err)
{
	return path[0] ? check_file(flag, path, td_file_read_trimmed(path, err), err) : TD_OK;
}

static enum td_error_code check_pair(const char *a_name, const char *a, const char *b_name,
				     const char *b, const char *helm_value, struct td_error *err)
{
	if ((a[0] != '\0') != (b[0] != '\0'))
		return td_error_set(err, TD_ERR_INVALID,
				    "--%s is set without --%s, but they go together. Set both, for "
				    "example with the Helm value %s",
				    a[0] ? a_name : b_name, a[0] ? b_name : a_name, helm_value);
	return TD_OK;
}

/* True if the text is a DNS label, or empty. */
static bool is_dns_label(const char *text)
{
	size_t len = strlen(text);

	if (len == 0)
		return true;
	if (len > 63 || text[0] == '-' || text[len - 1] == '-')
		return false;
	return strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == len;
}

static enum td_error_code check_names(const struct td_config *config, struct td_error *err)
{
	if (config->on_timeout[0] && strcasecmp(config->on_timeout, "Release") != 0 &&
	    strcasecmp(config->on_timeout, "Hold") != 0)
		return td_error_set(err, TD_ERR_INVALID,
				    "--on-timeout must be Release or Hold, not \"%s\"",
				    config->on_timeout);
	if (config->log_level[0] && td_log_level_from_text(config->log_level) < 0)
		return td_error_set(err, TD_ERR_INVALID,
				    "--log-level must be debug, info, warn or error, not \"%s\"",
				    config->log_level);
	if (!is_dns_label(config->cluster))
		return td_error_set(
			err, TD_ERR_INVALID,
			"--cluster must be a DNS label (at most 63 lower-case letters, digits and "
			"'-', with no '-' at either end), not \"%s\"",
			config->cluster);
	return TD_OK;
}

/* True if `address` begins with a numeric loopback address and a colon, such as "127.0.0.1:". */
static bool is_loopback(const char *address)
{
	size_t len = strspn(address, "0123456789.");
	size_t dots = 0;

	for (size_t i = 0; i < len; i++)
		dots += address[i] == '.';
	if (strncmp(address, "[::1]:", 6) == 0)
		return true;
	return strncmp(address, "127.", 4) == 0 && dots == 3 && address[len] == ':';
}

/* True if only this pod can reach the addresses in the list. A host name never counts as
 * loopback. */
static bool is_all_loopback(const char *listen)
{
	for (size_t len; *listen; listen += len + (listen[len] == ',')) {
		len = strcspn(listen, ",");
		if (!is_loopback(listen))
			return false;
	}
	return true;
}

static enum td_error_code check_drain_api(const struct td_config *config, struct td_error *err)
{
	if (!config->drain_api || config->tls_cert[0] || is_all_loopback(config->listen))
		return TD_OK;
	return td_error_set(err, TD_ERR_INVALID,
			    "--drain-api needs TLS, or tokens would cross the network unencrypted. "
			    "Set --tls-cert and --tls-key (Helm value server.tlsSecretName), or "
			    "change --listen %s to a loopback address",
			    config->listen);
}

/* Checks the options that are useless without a second option. */
static enum td_error_code check_pairs(const struct td_config *config, struct td_error *err)
{
	const char *user =
		config->ticdc_user_file[0] ? config->ticdc_user_file : config->ticdc_user;

	if (check_pair("tls-cert", config->tls_cert, "tls-key", config->tls_key,
		       "server.tlsSecretName", err) != TD_OK)
		return err->code;
	if (check_pair("ticdc-cert", config->ticdc_cert, "ticdc-key", config->ticdc_key,
		       "ticdc.tls.secretName", err) != TD_OK)
		return err->code;
	return check_pair("ticdc-user", user, "ticdc-password-file", config->ticdc_password_file,
			  "ticdc.basicAuth.secretName", err);
}

static enum td_error_code check_lag_limit(const struct td_config *config, struct td_error *err)
{
	const struct td_limit *limit = &config->pause_lagging_seconds;

	if (!limit->is_set || !limit->value || limit->value >= LAG_LIMIT_MIN_S)
		return TD_OK;
	return td_error_set(err, TD_ERR_INVALID,
			    "--pause-lagging-seconds must be at least %d, or 0 to switch the pause "
			    "off, not %lld",
			    LAG_LIMIT_MIN_S, (long long)limit->value);
}

enum td_error_code td_config_validate(const struct td_config *config, struct td_error *err)
{
	if (check_names(config, err) != TD_OK)
		return err->code;
	if (check_address("ticdc-address", config->ticdc_address, err) != TD_OK)
		return err->code;
	if (check_address("ticdc-server-name", config->ticdc_server_name, err) != TD_OK)
		return err->code;
	if (check_pairs(config, err) != TD_OK)
		return err->code;
	if (check_lag_limit(config, err) != TD_OK)
		return err->code;
	return check_drain_api(config, err);
}

enum td_error_code td_config_validate_files(const struct td_config *config, struct td_error *err)
{
	td_error_clear(err);
	if (check_pem("ticdc-ca", config->ticdc_ca, err) != TD_OK ||
	    check_pem("ticdc-cert", config->ticdc_cert, err) != TD_OK ||
	    check_pem("ticdc-key", config->ticdc_key, err) != TD_OK)
		err->cause = TD_ERROR_CAUSE_CERTIFICATE_FILE;
	else if (check_credential("ticdc-user-file", config->ticdc_user_file, err) != TD_OK ||
		 check_credential("ticdc-password-file", config->ticdc_password_file, err) != TD_OK)
		err->cause = TD_ERROR_CAUSE_CREDENTIALS_FILE;
	return err->code;
}
