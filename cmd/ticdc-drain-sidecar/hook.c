/* Calls the sidecar's endpoint /stop/sidecar, with the same retries and timeouts as the curl
 * command in TiCDC's preStop hook (manifests/statefulset.yaml). Only a complete response counts as
 * success. */
#include "hook.h"

#include <curl/curl.h>
#include <stdio.h>
#include <unistd.h>

#define TRIES_MAX 60

int wait_at_gate(const char *port)
{
	CURL *curl = curl_easy_init();
	CURLcode code = CURLE_FAILED_INIT;
	char url[64];

	(void)snprintf(url, sizeof(url), "http://localhost:%.5s/stop/sidecar", port);
	for (int i = 0; curl && code != CURLE_OK && i < TRIES_MAX; i++) {
		if (i > 0)
			(void)sleep(1);
		(void)curl_easy_setopt(curl, CURLOPT_URL, url);
		(void)curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
		(void)curl_easy_setopt(curl, CURLOPT_FAILONERROR, 1L);
		(void)curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, 3L);
		(void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
		(void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, 15L);
		code = curl_easy_perform(curl);
	}
	if (code != CURLE_OK)
		(void)fprintf(stderr,
			      "ticdc-drain-sidecar: the sidecar stops without waiting for a drain, "
			      "because it does not respond to its own preStop hook (%s: %s). This "
			      "hook does not shut TiCDC down. To see whether the pod was drained: "
			      "kubectl get drains\n",
			      url, curl_easy_strerror(code));
	curl_easy_cleanup(curl);
	return code == CURLE_OK ? 0 : 1;
}
