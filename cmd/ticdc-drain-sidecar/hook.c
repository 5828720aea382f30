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
			      "ticdc-drain-sidecar: the preStop hook of the container ticdc-drain "
			      "cannot reach the sidecar (%s: %s). So that container (not TiCDC's) "
			      "stops without waiting for a drain. To see whether the pod was "
			      "drained: kubectl get drains\n",
			      url, curl_easy_strerror(code));
	curl_easy_cleanup(curl);
	return code == CURLE_OK ? 0 : 1;
}
