/* See metrics.h.
 *
 * When an absent series is a zero. Vector metrics export nothing until they are first used, and
 * some vanish when a changefeed closes, so absence is the normal zero of a capture that never had,
 * or no longer has, that kind of work. It is believed only in a scrape that is proven good: it
 * ended at the end of a line, and both sentinels are there, which every new-architecture process
 * exports from its start. (Exporters write families in the order of their names;
 * ticdc_owner_ownership_counter sorts behind every series read here, so a scrape cut anywhere
 * before it lacks the sentinel.)
 *
 * The broker total is stricter. It is absent until the event service had its first dispatcher, and
 * refreshed every 5 s only. The second sentinel counts the dispatchers that this process has ever
 * registered and never goes down: when it is 0, an absent total is a zero; when it is not, the
 * total has existed or is about to, and its absence is "unknown", not zero.
 *
 * The classic family has one series, ticdc_processor_num_of_tables, and of the sentinels the first.
 * Nothing of the new architecture may be in the scrape then. The series sorts behind the sentinel:
 * that the scrape is whole is known there by HTTP's own framing alone.
 *
 * Not read, on purpose: ticdc_event_service_dispatcher_count, which drifts below zero.
 *
 * A value that matters must be a whole number that is not negative; NaN, fractions, infinities and
 * garbage spoil the reading, because a sum with them proves nothing. Lines longer than the limit
 * are skipped unless they belong to a series that matters. */
#include "ticdc/metrics.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *name;
	enum td_ticdc_series series;
} known[] = {
	{"ticdc_changefeed_maintainer_counter", TD_SERIES_MAINTAINERS},
	{"ticdc_dispatchermanager_table_dispatcher_count", TD_SERIES_DISPATCHERS},
	{"ticdc_dispatchermanager_table_event_dispatcher_count", TD_SERIES_DISPATCHERS},
	{"ticdc_dispatchermanager_table_trigger_dispatcher_count", TD_SERIES_TRIGGERS},
	{"ticdc_dispatchermanager_table_trigger_event_dispatcher_count", TD_SERIES_TRIGGERS},
	{"ticdc_event_service_dispatcher_status_count", TD_SERIES_BROKERS},
	{"ticdc_processor_num_of_tables", TD_SERIES_TABLES},
	{"ticdc_owner_ownership_counter", TD_SERIES_OWNERSHIP},
	{"ticdc_dispatcher_event_collector_registered_dispatcher_count", TD_SERIES_REGISTERED},
};

struct slice {
	const char *text; /* NULL: not there */
	size_t len;
};

struct labels {
	struct slice changefeed, keyspace, status;
};

void td_ticdc_metrics_init(struct td_ticdc_metrics *metrics)
{
	*metrics = (struct td_ticdc_metrics){.why = ""};
	td_buf_init(&metrics->line, TD_TICDC_LINE_MAX);
	for (int work = 0; work < TD_WORK_COUNT; work++)
		td_buf_init(&metrics->names[work], TD_TICDC_NAMES_MAX);
}

void td_ticdc_metrics_done(struct td_ticdc_metrics *metrics)
{
	td_buf_done(&metrics->line);
	for (int work = 0; work < TD_WORK_COUNT; work++)
		td_buf_done(&metrics->names[work]);
}

/* The first flaw is the one to tell. */
static void spoil(struct td_ticdc_metrics *metrics, const char *what, const char *flaw)
{
	if (!metrics->why[0])
		(void)snprintf(metrics->why, sizeof(metrics->why), "%s %s", what, flaw);
}

static bool equals(struct slice slice, const char *text)
{
	return slice.len == strlen(text) && memcmp(slice.text, text, slice.len) == 0;
}

/* The index into known, or -1. */
static int find_series(const char *line, size_t len)
{
	struct slice name = {line, 0};

	while (name.len < len && line[name.len] != '{' && line[name.len] != ' ')
		name.len++;
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (equals(name, known[i].name))
			return (int)i;
	return -1;
}

static void note_label(struct slice name, struct slice value, struct labels *ret)
{
	if (equals(name, "changefeed"))
		ret->changefeed = value;
	else if (equals(name, "namespace") || equals(name, "keyspace_name"))
		ret->keyspace = value;
	else if (equals(name, "status"))
		ret->status = value;
}

/* Steps over {name="value",...}, whose first brace is line[at]. 0: it does not end. */
static size_t read_labels(const char *line, size_t len, size_t at, struct labels *ret)
{
	for (at++; at < len && line[at] != '}'; at += line[at] == ',') {
		struct slice name = {line + at, 0}, value;

		while (at < len && line[at] != '=')
			at++;
		name.len = (size_t)(line + at - name.text);
		if (len - at < 2 || line[at + 1] != '"')
			return 0;
		at += 2;
		value.text = line + at;
		while (at < len && line[at] != '"')
			at += line[at] == '\\' ? 2 : 1;
		value.len = (size_t)(line + at - value.text);
		at++;
		if (at >= len || (line[at] != ',' && line[at] != '}'))
			return 0;
		note_label(name, value, ret);
	}
	return at < len ? at + 1 : 0;
}

/* " 42", or " 42 1763881230120" with a timestamp. Plain decimals only: no NaN, no Inf, no
 * hexadecimal. */
static bool read_value(const char *text, size_t len, double *ret)
{
	char number[64], *end;

	if (len >= sizeof(number) || len == 0 || text[0] != ' ')
		return false;
	memcpy(number, text, len);
	number[len] = '\0';
	*ret = strtod(number, &end);
	return strspn(number, "0123456789+-.eE ") == len && end != number &&
	       (*end == '\0' || *end == ' ');
}

static void add_sample(struct td_ticdc_metrics *metrics, int index, double value)
{
	enum td_ticdc_series series = known[index].series;
	double sum = value + (double)metrics->sum[series];

	metrics->seen[series] = true;
	if (series ==
	    TD_SERIES_OWNERSHIP) /* its presence is all that counts; it may grow by fractions */
		return;
	if (value < 0 || value != floor(value))
		spoil(metrics, known[index].name, "is not a count");
	else if (sum > UINT32_MAX)
		spoil(metrics, known[index].name, "is too large to be true");
	else
		metrics->sum[series] = (int64_t)sum;
}

static void add_name(struct td_ticdc_metrics *metrics, enum td_ticdc_series series,
		     const struct labels *labels)
{
	enum td_work_kind work =
		series == TD_SERIES_MAINTAINERS ? TD_WORK_MAINTAINERS : TD_WORK_DISPATCHERS;

	if ((series == TD_SERIES_MAINTAINERS || series == TD_SERIES_DISPATCHERS ||
	     series == TD_SERIES_TABLES) &&
	    labels->changefeed.len && labels->keyspace.len &&
	    td_buf_append_format(&metrics->names[work], "%.*s/%.*s%c", (int)labels->keyspace.len,
				 labels->keyspace.text, (int)labels->changefeed.len,
				 labels->changefeed.text, '\0'))
		metrics->name_counts[work]++;
}

static void read_line(struct td_ticdc_metrics *metrics, const char *line, size_t len)
{
	int index = find_series(line, len);
	struct labels labels = {.status = {NULL, 0}};
	double value;
	size_t at;

	if (index < 0)
		return;
	at = strlen(known[index].name);
	if (at < len && line[at] == '{')
		at = read_labels(line, len, at, &labels);
	if (at == 0 || !read_value(line + at, len - at, &value) ||
	    (known[index].series == TD_SERIES_BROKERS && !labels.status.text)) {
		spoil(metrics, known[index].name, "cannot be read");
		return;
	}
	if (known[index].series == TD_SERIES_BROKERS && !equals(labels.status, "total"))
		return; /* a part of it */
	add_sample(metrics, index, value);
	if (value > 0)
		add_name(metrics, known[index].series, &labels);
}

/* A piece of a line that came in several. When the line gets too long, its beginning tells whether
 * it may be skipped. */
static void keep(struct td_ticdc_metrics *metrics, const char *bytes, size_t len)
{
	size_t room = metrics->line.max - metrics->line.len;

	if (metrics->skipping)
		return;
	(void)td_buf_append(&metrics->line, bytes, len < room ? len : room);
	if (len > room) {
		if (find_series(metrics->line.data, metrics->line.len) >= 0)
			spoil(metrics, "a line of a series that matters", "is too long");
		metrics->skipping = true;
		td_buf_clear(&metrics->line);
	}
}

void td_ticdc_metrics_feed(struct td_ticdc_metrics *metrics, const char *bytes, size_t len)
{
	for (const char *end; (end = memchr(bytes, '\n', len)); bytes = end + 1) {
		size_t piece = (size_t)(end - bytes);

		len -= piece + 1;
		if (metrics->line.len == 0 && !metrics->skipping) {
			read_line(metrics, bytes, piece); /* nothing is copied */
			continue;
		}
		keep(metrics, bytes, piece);
		if (!metrics->skipping)
			read_line(metrics, metrics->line.data, metrics->line.len);
		metrics->skipping = false;
		td_buf_clear(&metrics->line);
	}
	keep(metrics, bytes, len);
}

static const char *find_flaw(const struct td_ticdc_metrics *metrics, bool classic)
{
	const bool *seen = metrics->seen;

	if (metrics->why[0])
		return metrics->why;
	if (metrics->line.len || metrics->skipping)
		return "the metrics end in the middle of a line";
	if (!seen[TD_SERIES_OWNERSHIP])
		return "ticdc_owner_ownership_counter is missing";
	if (classic)
		return seen[TD_SERIES_REGISTERED] || seen[TD_SERIES_MAINTAINERS] ||
				       seen[TD_SERIES_DISPATCHERS] || seen[TD_SERIES_TRIGGERS] ||
				       seen[TD_SERIES_BROKERS]
			       ? "a status of the classic family, metrics of the new architecture"
			       : NULL;
	if (!seen[TD_SERIES_REGISTERED])
		return "ticdc_dispatcher_event_collector_registered_dispatcher_count is missing";
	return NULL;
}

const char *td_ticdc_metrics_finish(const struct td_ticdc_metrics *metrics, bool classic,
				    struct td_work_counts *ret)
{
	const char *flaw = find_flaw(metrics, classic);
	/* TiCDC tells the broker's total for the first time up to 5 s after its first dispatcher:
	 * until then whoever has ever been registered may still be there. */
	enum td_ticdc_series brokers =
		metrics->seen[TD_SERIES_BROKERS] ? TD_SERIES_BROKERS : TD_SERIES_REGISTERED;

	if (!flaw)
		*ret = (struct td_work_counts){
			.maintainers = (uint32_t)metrics->sum[TD_SERIES_MAINTAINERS],
			.dispatchers = (uint32_t)metrics->sum[classic ? TD_SERIES_TABLES
								      : TD_SERIES_DISPATCHERS],
			.triggers = (uint32_t)metrics->sum[TD_SERIES_TRIGGERS],
			.brokers = (uint32_t)metrics->sum[brokers],
		};
	return flaw;
}
