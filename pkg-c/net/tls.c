/* Loads the server's certificate into OpenSSL. cert-manager and the kubelet rotate a certificate
 * by replacing its files, without a notification. So the files are read again for each connection,
 * which costs little compared with the handshake. */
#include "net/tls.h"

#include "base/memory.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

#define CERTIFICATE_HINT "it must be a certificate in PEM, saved as UTF-8"
#define KEY_HINT "it must be the certificate's key in PEM, without a password, saved as UTF-8"

struct td_tls_server {
	char *certificate_file;
	char *key_file;
	/* The context that was built from the last valid files. */
	SSL_CTX *ctx;
};

/* Sets *err from OpenSSL's error queue, and clears the queue. An error that stayed there would be
 * taken for a failure of the next connection. */
static void take_openssl_error(struct td_error *err, const char *path, const char *hint)
{
	unsigned long error = ERR_peek_error();
	const char *reason = ERR_reason_error_string(error);

	if (ERR_SYSTEM_ERROR(error))
		(void)td_error_set(err, TD_ERR_SYSTEM, "%s: %s", path,
				   strerror(ERR_GET_REASON(error)));
	else
		(void)td_error_set(err, TD_ERR_INVALID, "%s: %s: %s", path,
				   reason ? reason : "not usable", hint);
	ERR_clear_error();
}

static SSL_CTX *new_context(const struct td_tls_server *tls, struct td_error *err)
{
	/* Without a password, OpenSSL would prompt on the terminal if the key is encrypted. */
	static char no_password[] = "";
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

	if (!ctx || SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) != 1) {
		take_openssl_error(err, "TLS", "check OpenSSL's configuration");
		SSL_CTX_free(ctx);
		return NULL;
	}
	SSL_CTX_set_default_passwd_cb_userdata(ctx, no_password);
	if (SSL_CTX_use_certificate_chain_file(ctx, tls->certificate_file) != 1)
		take_openssl_error(err, tls->certificate_file, CERTIFICATE_HINT);
	else if (SSL_CTX_use_PrivateKey_file(ctx, tls->key_file, SSL_FILETYPE_PEM) != 1 ||
		 SSL_CTX_check_private_key(ctx) != 1)
		take_openssl_error(err, tls->key_file, KEY_HINT);
	else
		return ctx;
	SSL_CTX_free(ctx);
	return NULL;
}

/* Reloads the certificate and the key. If the files are invalid, keeps the old ones and sets
 * *err. */
static void reload(struct td_tls_server *tls, struct td_error *err)
{
	SSL_CTX *ctx = new_context(tls, err);

	if (!ctx)
		return;
	SSL_CTX_free(tls->ctx);
	tls->ctx = ctx;
}

struct td_tls_server *td_tls_server_new(const char *certificate_file, const char *key_file,
					struct td_error *err)
{
	struct td_tls_server *tls = td_alloc(sizeof(*tls));

	tls->certificate_file = td_strdup(certificate_file);
	tls->key_file = td_strdup(key_file);
	reload(tls, err);
	return tls->ctx ? tls : td_tls_server_free(tls);
}

struct td_tls_server *td_tls_server_free(struct td_tls_server *tls)
{
	if (!tls)
		return NULL;
	SSL_CTX_free(tls->ctx);
	free(tls->certificate_file);
	free(tls->key_file);
	free(tls);
	return NULL;
}

SSL *td_tls_server_accept(struct td_tls_server *tls)
{
	reload(tls, NULL);
	return SSL_new(tls->ctx);
}
