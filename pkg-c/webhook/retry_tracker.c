/* See retry_tracker.h. A StatefulSet asks nine times in the first two seconds, an operator too. A pod that was there and is made anew takes longer: it
 * has to stop first. With two replicas of the webhook each sees about half of the questions.
 *
 * But another webhook that is away, or a quota that still counts the old pod, refuses it whatever it has. So only each third question is answered
 * without a sidecar: who refused the pod for its own sake hardly takes it at that very one. */
#include "webhook/retry_tracker.h"

#include <stdio.h>
#include <string.h>

#define WITHIN_MS 5000
#define TIMES 3
#define ROWS (sizeof(((struct td_refusals *)0)->asked) / sizeof(struct td_asked))

/* The row of that pod, or the oldest one. */
static struct td_asked *find(struct td_refusals *refusals, const char *pod)
{
	struct td_asked *oldest = &refusals->asked[0];

	for (size_t i = 0; i < ROWS; i++) {
		struct td_asked *row = &refusals->asked[i];

		if (strcmp(row->pod, pod) == 0)
			return row;
		if (row->since_ms < oldest->since_ms)
			oldest = row;
	}
	return oldest;
}

bool td_refusals_ask(struct td_refusals *refusals, const char *namespace_, const char *name, int64_t now_ms)
{
	char pod[sizeof(refusals->asked[0].pod)];
	struct td_asked *row;

	if (!name[0])
		return false; /* the API server gives it a name of its own, another one each time */
	(void)snprintf(pod, sizeof(pod), "%s/%s", namespace_, name);
	row = find(refusals, pod);
	if (strcmp(row->pod, pod) != 0 || now_ms - row->since_ms > WITHIN_MS) {
		memcpy(row->pod, pod, sizeof(pod));
		row->since_ms = now_ms;
		row->times = 0;
	}
	return ++row->times % TIMES == 0;
}
