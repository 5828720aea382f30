/* See tls.h. Certificates are rotated by replacing files (cert-manager, the kubelet's secret
 * volumes, which swap a symbolic link). Nobody tells us, so each new connection reads them: that
 * takes a small part of a handshake. */
#include "net/tls.h"

#include "base/file.h"
#include "base/memory.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>

struct td_tls_server {
	char *certificate_file;
	char *key_file;
	SSL_CTX *ctx; /* the last good one */
};

/* Empties OpenSSL's queue as well: what stays there is taken for the failure of the next
 * connection. */
static void explain(struct td_error *err, const char *path)
{
	const char *reason = ERR_reason_error_string(ERR_peek_error());

	(void)td_error_set(err, TD_ERR_INVALID, "%s: %s", path, reason ? reason : "not usable");
	ERR_clear_error();
}

/* The certificate, and those of the authorities between it and one that clients know. */
static bool use_chain(SSL_CTX *ctx, BIO *text)
{
	X509 *certificate = PEM_read_bio_X509_AUX(text, NULL, NULL, NULL);
	bool is_good = certificate && SSL_CTX_use_certificate(ctx, certificate) == 1;

	X509_free(certificate);
	while (is_good && (certificate = PEM_read_bio_X509(text, NULL, NULL, NULL))) {
		is_good = SSL_CTX_add1_chain_cert(ctx, certificate) == 1;
		X509_free(certificate);
	}
	if (is_good && ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		return false; /* one of them is broken */
	if (is_good)
		ERR_clear_error(); /* that was the end */
	return is_good;
}

static bool use_key(SSL_CTX *ctx, BIO *text)
{
	static char no_password[] = ""; /* else a terminal would be asked */
	EVP_PKEY *key = PEM_read_bio_PrivateKey(text, NULL, NULL, no_password);
	bool is_good =
		key && SSL_CTX_use_PrivateKey(ctx, key) == 1 && SSL_CTX_check_private_key(ctx) == 1;

	EVP_PKEY_free(key);
	return is_good;
}

static bool use_file(SSL_CTX *ctx, const char *path, bool (*use)(SSL_CTX *ctx, BIO *text),
		     struct td_error *err)
{
	char *text = td_file_read(path, TD_PEM_MAX, err);
	BIO *bio = text ? BIO_new_mem_buf(text, -1) : NULL;
	bool is_good = bio && use(ctx, bio);

	if (text && !is_good)
		explain(err, path);
	BIO_free(bio);
	td_secret_free(text);
	return is_good;
}

static SSL_CTX *make_context(const struct td_tls_server *tls, struct td_error *err)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

	if (!ctx || SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) != 1)
		explain(err, "TLS");
	else if (use_file(ctx, tls->certificate_file, use_chain, err) &&
		 use_file(ctx, tls->key_file, use_key, err))
		return ctx;
	SSL_CTX_free(ctx);
	return NULL;
}

static void refresh(struct td_tls_server *tls, struct td_error *err)
{
	SSL_CTX *ctx = make_context(tls, err);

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
	refresh(tls, err);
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
	refresh(tls, NULL);
	return SSL_new(tls->ctx);
}
