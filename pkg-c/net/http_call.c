/* One HTTP call, see http_call.h.
 *
 * The line between "certainly not acted on" and "unknown" is on_before_send, which libcurl calls
 * when a connection stands (TLS included), before the first byte of a request: what fails earlier
 * is TD_ERR_CONNECT. libcurl would also silently send a request again when a kept connection turns
 * out dead: that is refused for everything but GET, because the first copy may have been acted on.
 */
#include "net/http_call.h"

#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADER_BYTES_MAX 65536
#define RETRY_AFTER_S_MAX 86400
#define DNS_CACHE_S 5L /* a restarted pod keeps its name and changes its address */
#define CONNECTION_S_MAX                                                                           \
	300L /* then a new one is made: rotated certificates come into use also when never idle */

/* ---- what libcurl calls back ---- */

static int status_of(CURL *easy)
{
	long status = 0;

	(void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	return (int)status;
}

static int on_before_send(void *userdata, char *remote_ip, char *local_ip, int remote_port,
			  int local_port)
{
	struct td_http_call *call = userdata;

	(void)remote_port;
	(void)local_port;
	if (call->state != TD_CALL_RUNNING)
		return CURL_PREREQFUNC_ABORT;
	/* To an address of its own the kernel speaks from that same address. */
	if (call->require_local_ip && strcmp(remote_ip, local_ip) != 0 &&
	    strcmp(remote_ip, call->require_local_ip) != 0) {
		(void)td_error_set(&call->stop, TD_ERR_CONNECT, "%s is not an address of this pod",
				   remote_ip);
		return CURL_PREREQFUNC_ABORT;
	}
	if (call->sent && !call->may_resend) {
		(void)td_error_set(&call->stop, TD_ERR_TRANSPORT,
				   "the connection closed before an answer");
		return CURL_PREREQFUNC_ABORT;
	}
	call->sent = true;
	td_timer_arm(call->timer, call->idle_timeout_ms);
	return CURL_PREREQFUNC_OK;
}

static size_t on_header(char *bytes, size_t size, size_t count, void *userdata)
{
	struct td_http_call *call = userdata;
	size_t len = size * count;

	if (call->state != TD_CALL_RUNNING)
		return 0;
	if (len >= 5 && memcmp(bytes, "HTTP/", 5) == 0)
		call->headers_whole = false; /* of the next answer: the one before was a 100 */
	else if (len > 0 && bytes[len - 1] == '\n' &&
		 (len == 1 || bytes[0] == '\r')) /* libcurl may hand over a half line, too */
		call->headers_whole = true;
	td_timer_arm(call->timer, call->idle_timeout_ms);
	call->header_bytes += len;
	if (call->header_bytes > HEADER_BYTES_MAX) {
		(void)td_error_set(&call->stop, TD_ERR_TOO_LARGE, "headers of over %d bytes",
				   HEADER_BYTES_MAX);
		return 0;
	}
	return len;
}

static size_t on_body(char *bytes, size_t size, size_t count, void *userdata)
{
	struct td_http_call *call = userdata;
	size_t len = size * count;

	if (call->state != TD_CALL_RUNNING)
		return 0;
	td_timer_arm(call->timer, call->idle_timeout_ms);
	if (call->on_data && status_of(call->easy) / 100 == 2) {
		if (!call->on_data(bytes, len, call->userdata))
			(void)td_error_set(&call->stop, TD_ERR_CANCELLED, "ended by the receiver");
		return call->state == TD_CALL_RUNNING && call->stop.code == TD_OK ? len : 0;
	}
	if (len > call->body.max - call->body.len)
		(void)td_error_set(&call->stop, TD_ERR_TOO_LARGE, "an answer of over %zu bytes",
				   call->body.max);
	else
		(void)td_buf_append(&call->body, bytes, len);
	return call->stop.code == TD_OK ? len : 0;
}

/* ---- what came of it ---- */

void td_http_call_error(const struct td_http_call *call, CURLcode code, struct td_error *err)
{
	bool is_plain = !call->reason[0] || code == CURLE_COULDNT_CONNECT ||
			code == CURLE_OPERATION_TIMEDOUT;
	const char *reason = is_plain ? curl_easy_strerror(code)
				      : call->reason; /* those two count milliseconds */
	long sys_errno = 0;

	if (call->stop.code != TD_OK) {
		*err = call->stop;
		return;
	}
	td_error_clear(err);
	if (code == CURLE_OK) {
		/* To libcurl, a connection closed between two header lines ends the headers. */
		if (!call->headers_whole)
			(void)td_error_set(err, TD_ERR_TRANSPORT,
					   "the connection closed within the headers");
		return;
	}
	if (!call->sent)
		(void)td_error_set(err, TD_ERR_CONNECT, "%s", reason);
	else if (code == CURLE_OPERATION_TIMEDOUT)
		(void)td_error_set(err, TD_ERR_TIMEOUT, "%s", reason);
	else
		(void)td_error_set(err, TD_ERR_TRANSPORT, "%s", reason);
	if (!call->sent &&
	    curl_easy_getinfo(call->easy, CURLINFO_OS_ERRNO, &sys_errno) == CURLE_OK &&
	    sys_errno != 0) {
		size_t used = strlen(err->text);

		err->sys_errno = (int)sys_errno;
		(void)snprintf(err->text + used, sizeof(err->text) - used, ": %s",
			       strerror(err->sys_errno));
	}
}

static int64_t retry_after_ms(CURL *easy)
{
	struct curl_header *header;
	int64_t seconds;

	if (curl_easy_header(easy, "Retry-After", 0, CURLH_HEADER, -1, &header) != CURLHE_OK)
		return -1;
	return td_parse_int64(header->value, 0, RETRY_AFTER_S_MAX, &seconds) ? seconds * 1000 : -1;
}

struct td_http_response td_http_call_response(const struct td_http_call *call)
{
	const char *type = NULL;

	(void)curl_easy_getinfo(call->easy, CURLINFO_CONTENT_TYPE, &type);
	return (struct td_http_response){.status = status_of(call->easy),
					 .content_type = type ? type : "",
					 .retry_after_ms = retry_after_ms(call->easy),
					 .body = td_buf_str(&call->body),
					 .body_len = call->body.len};
}

/* ---- what is asked for ---- */

/* libcurl writes method and headers as they are: a line break inside would start a header, or a
 * request, of its own. */
static bool is_one_line(const char *text)
{
	return text[strcspn(text, "\r\n")] == '\0';
}

static enum td_error_code check(const struct td_http_request *request, struct td_error *err)
{
	assert(request->connect_timeout_ms > 0 && request->total_timeout_ms >= 0 &&
	       request->idle_timeout_ms > 0);
	if (strncasecmp(request->url, "http://", 7) != 0 &&
	    strncasecmp(request->url, "https://", 8) != 0)
		return td_error_set(err, TD_ERR_INVALID, "not an http or https URL: %s",
				    request->url);
	if (!is_one_line(request->method))
		return td_error_set(err, TD_ERR_INVALID, "a line break in the method");
	for (const char *const *header = request->headers; header && *header; header++) {
		if (!is_one_line(*header)) /* the header may be a token: not shown */
			return td_error_set(err, TD_ERR_INVALID, "a line break in header %d",
					    (int)(header - request->headers));
	}
	return TD_OK;
}

static void set_headers(struct td_http_call *call, const struct td_http_request *request)
{
	bool typed = false;

	/* "Name:" without a value keeps libcurl from sending its own: no wait for 100-continue, no
	 * form type. */
	call->headers = curl_slist_append(NULL, "Expect:");
	for (const char *const *header = request->headers; header && *header; header++) {
		typed = typed || strncasecmp(*header, "Content-Type:", 13) == 0;
		(void)curl_slist_append(call->headers, *header);
	}
	if (!typed)
		(void)curl_slist_append(call->headers, "Content-Type:");
}

#define SET(option, value)                                                                         \
	(call->lacks_option = curl_easy_setopt(call->easy, (option), (value)) != CURLE_OK ||       \
			      call->lacks_option)

static void set_request(struct td_http_call *call, const struct td_http_request *request)
{
	call->may_resend = strcmp(request->method, "GET") == 0;
	if (request->body || !strcmp(request->method, "POST") || !strcmp(request->method, "PUT")) {
		SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body_len);
		SET(CURLOPT_COPYPOSTFIELDS, request->body ? request->body : "");
	}
	SET(CURLOPT_CUSTOMREQUEST, request->method);
	SET(CURLOPT_URL, request->url);
	SET(CURLOPT_USERNAME, request->user);
	SET(CURLOPT_PASSWORD, request->password);
	SET(CURLOPT_HTTPHEADER, call->headers);
}

static void set_connection(struct td_http_call *call, const struct td_http_request *request)
{
	if (request->connect_to) {
		char *target = td_asprintf("::%s", request->connect_to);

		call->connect_to = curl_slist_append(NULL, target);
		SET(CURLOPT_CONNECT_TO, call->connect_to);
		free(target);
	}
	SET(CURLOPT_PROXY, "");
	SET(CURLOPT_NOSIGNAL, 1L);
	SET(CURLOPT_FOLLOWLOCATION, 0L);
	SET(CURLOPT_PROTOCOLS_STR, "http,https");
	SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	SET(CURLOPT_CONNECTTIMEOUT_MS, (long)request->connect_timeout_ms);
	SET(CURLOPT_TIMEOUT_MS, (long)request->total_timeout_ms);
	SET(CURLOPT_DNS_CACHE_TIMEOUT, DNS_CACHE_S);
	SET(CURLOPT_MAXLIFETIME_CONN, CONNECTION_S_MAX);
	/* Else giving up a request whose name is being resolved blocks the loop until the resolver
	 * answers. */
	SET(CURLOPT_QUICK_EXIT, 1L);
}

/* libcurl reads files as they are. One that begins with a byte order mark makes no sense to it, so
 * it gets the text. */
static void set_pem(struct td_http_call *call, CURLoption by_path, CURLoption by_text,
		    const char *path)
{
	char *text = td_file_has_bom(path) ? td_file_read(path, TD_PEM_MAX, NULL) : NULL;

	if (text)
		SET(by_text, (&(struct curl_blob){
				     .data = text, .len = strlen(text), .flags = CURL_BLOB_COPY}));
	else
		SET(by_path, path);
	td_secret_free(text);
}

static void set_tls(struct td_http_call *call, const struct td_http_tls *tls)
{
	/* No stored sessions and no cached store: a resumed or cached one would outlive the files
	 * it was checked with. */
	SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	SET(CURLOPT_SSL_SESSIONID_CACHE, 0L);
	SET(CURLOPT_CA_CACHE_TIMEOUT, 0L);
	/* With a CA of its own the request must trust nothing else. To some versions of libcurl no
	 * directory means their own. */
	if (tls->ca_file) {
		set_pem(call, CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, tls->ca_file);
		SET(CURLOPT_CAPATH, "/dev/null");
	}
	if (tls->certificate_file)
		set_pem(call, CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, tls->certificate_file);
	if (tls->key_file)
		set_pem(call, CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, tls->key_file);
}

static void set_callbacks(struct td_http_call *call)
{
	SET(CURLOPT_PRIVATE, call);
	SET(CURLOPT_ERRORBUFFER, call->reason);
	SET(CURLOPT_PREREQFUNCTION, on_before_send);
	SET(CURLOPT_PREREQDATA, call);
	SET(CURLOPT_HEADERFUNCTION, on_header);
	SET(CURLOPT_HEADERDATA, call);
	SET(CURLOPT_WRITEFUNCTION, on_body);
	SET(CURLOPT_WRITEDATA, call);
}

void td_http_call_prepare(struct td_http_call *call, const struct td_http_request *request)
{
	if (check(request, &call->stop) != TD_OK)
		return;
	call->idle_timeout_ms = request->idle_timeout_ms;
	call->require_local_ip = request->require_local_ip;
	td_buf_init(&call->body, request->body_max);
	call->easy = curl_easy_init();
	set_callbacks(call);
	set_headers(call, request);
	set_request(call, request);
	set_connection(call, request);
	set_tls(call, &request->tls);
	if (call->lacks_option)
		(void)td_error_set(&call->stop, TD_ERR_INVALID,
				   "this libcurl lacks an option that the request needs");
}

void td_http_call_free(struct td_http_call *call)
{
	td_timer_free(call->timer);
	curl_easy_cleanup(call->easy);
	curl_slist_free_all(call->headers);
	curl_slist_free_all(call->connect_to);
	td_buf_done(&call->body);
	free(call);
}
