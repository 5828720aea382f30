/* The server side of TLS, with a certificate that is reloaded when its files change. Only the HTTP
 * server uses it. */
#ifndef TD_NET_TLS_H
#define TD_NET_TLS_H

#include "base/error.h"

#include <openssl/ssl.h>

struct td_tls_server;

/* Reads the certificate chain and the key from PEM files. Returns NULL and sets *err if a file
 * cannot be read, or if the key does not match the certificate. */
struct td_tls_server *td_tls_server_new(const char *certificate_file, const char *key_file,
					struct td_error *err);

/* Frees the server's TLS state. Accepts NULL, and returns NULL. */
struct td_tls_server *td_tls_server_free(struct td_tls_server *tls);

/* Returns the TLS state for a new connection, which the caller owns. It uses the current files. If
 * they are invalid, as in the middle of a rotation, it uses the last valid certificate. */
SSL *td_tls_server_accept(struct td_tls_server *tls);

#endif
