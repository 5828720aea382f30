/* Loads the server's certificate into OpenSSL. cert-manager and the kubelet rotate a certificate
 * by replacing its files, without a notification. So the files are read again for each connection,
 * which costs little compared with the handshake. */
#include "net/tls.h"

#include "base/file.h"
#include "base/memory.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>

struct td_tls_server {
	char *certificate_file;
	char *key_file;
	/* The context that was built from the last valid files. */
	SSL_CTX *ctx;
};

/* Sets *err from OpenSSL's error queue, and clears the queue. An error that stayed there would be
 * taken for a failure of the next connection. */
static void take_openssl_error(struct td_error *err, const char *path)
{
	const char *reason = ERR_reason_error_string(ERR_peek_error());

	(void)td_error_set(err, TD_ERR_INVALID, "%s: %s", path,
			   reason ? reason : "not a usable certificate or key");
	ERR_clear_error();
}

/* Loads the server's certificate, and the intermediate certificates that follow it. */
static bool load_chain(SSL_CTX *ctx, BIO *text)
{
	X509 *certificate = PEM_read_bio_X509_AUX(text, NULL, NULL, NULL);
	bool is_valid = certificate && SSL_CTX_use_certificate(ctx, certificate) == 1;

	X509_free(certificate);
	while (is_valid && (certificate = PEM_read_bio_X509(text, NULL, NULL, NULL))) {
		is_valid = SSL_CTX_add1_chain_cert(ctx, certificate) == 1;
		X509_free(certificate);
	}
	if (!is_valid)
		return false;
	/* PEM_R_NO_START_LINE is the end of the file. Any other error is a damaged certificate. */
	if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		return false;
	ERR_clear_error();
	return true;
}

static bool load_key(SSL_CTX *ctx, BIO *text)
{
	/* Pass an empty password. Otherwise OpenSSL would prompt on the terminal if the key is
	 * encrypted. */
	static char no_password[] = "";
	EVP_PKEY *key = PEM_read_bio_PrivateKey(text, NULL, NULL, no_password);
	bool is_valid =
		key && SSL_CTX_use_PrivateKey(ctx, key) == 1 && SSL_CTX_check_private_key(ctx) == 1;

	EVP_PKEY_free(key);
	return is_valid;
}

static bool load_file(SSL_CTX *ctx, const char *path, bool (*load)(SSL_CTX *ctx, BIO *text),
		      struct td_error *err)
{
	char *text = td_file_read(path, TD_PEM_MAX, err);
	BIO *bio = text ? BIO_new_mem_buf(text, -1) : NULL;
	bool is_valid = bio && load(ctx, bio);

	if (text && !is_valid)
		take_openssl_error(err, path);
	BIO_free(bio);
	td_secret_free(text);
	return is_valid;
}

static SSL_CTX *new_context(const struct td_tls_server *tls, struct td_error *err)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());

	if (!ctx || SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) != 1)
		take_openssl_error(err, "TLS");
	else if (load_file(ctx, tls->certificate_file, load_chain, err) &&
		 load_file(ctx, tls->key_file, load_key, err))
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
