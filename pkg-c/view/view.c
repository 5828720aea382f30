/* Implements view.h. The view is a list of the reads that any reader awaits or holds, so it keeps
 * no memory while the process is idle. */
#include "view/view.h"

#include "base/memory.h"
#include "view/copies.h"

#include <stdlib.h>
#include <string.h>

struct td_view {
	/* The newest read comes first. */
	struct td_shared_read *reads;
};

struct td_shared_read {
	struct td_shared_read *next;
	struct td_view *view;
	struct td_loop *loop;
	struct td_ticdc_client *ticdc;
	/* Two demands with the same key would send the same request. */
	char *key;
	/* The request in flight, or NULL once the read has ended. */
	struct td_ticdc_call *call;
	/* The readers that wait, in the order of their demands. */
	struct td_reader *readers;
	/* Serves the readers that come after the end. It is NULL until one does. */
	struct td_timer *timer;
	unsigned references;
	struct td_reading reading;
	struct td_copies copies;
};

struct td_view *td_view_new(void)
{
	return td_alloc(sizeof(struct td_view));
}

/* Drops a reference. Accepts NULL. */
static void release(struct td_shared_read *read)
{
	struct td_shared_read **link;

	if (!read || --read->references)
		return;
	link = &read->view->reads;
	while (*link != read)
		link = &(*link)->next;
	*link = read->next;
	td_ticdc_cancel(read->call);
	td_timer_free(read->timer);
	td_copies_done(&read->copies);
	free(read->key);
	free(read);
}

/* ---- readers ---- */

static void join(struct td_reader *reader, struct td_shared_read *read)
{
	struct td_reader **link = &read->readers;

	while (*link)
		link = &(*link)->next;
	*link = reader;
	reader->next = NULL;
	reader->awaited = read;
	reader->is_due = false;
	read->references++;
}

/* Ends the reader's wait. The caller takes over its reference. */
static struct td_shared_read *leave(struct td_reader *reader)
{
	struct td_shared_read *read = reader->awaited;
	struct td_reader **link = &read->readers;

	while (*link != reader)
		link = &(*link)->next;
	*link = reader->next;
	reader->awaited = NULL;
	return read;
}

void td_reader_cancel(struct td_reader *reader)
{
	if (reader->awaited)
		release(leave(reader));
}

void td_reader_done(struct td_reader *reader)
{
	td_reader_cancel(reader);
	release(reader->held);
	reader->held = NULL;
	reader->last = NULL;
}

static void serve(struct td_reader *reader)
{
	release(reader->held);
	reader->held = leave(reader);
	reader->last = &reader->held->reading;
	if (reader->relay && reader->last->err.code != TD_OK)
		td_relay_note_failure(reader->relay, reader->relay_epoch);
	if (reader->done)
		reader->done(reader->last, reader->userdata);
}

/* A reader that joins during a callback waits for the timer, so that the loop always goes on. */
static void serve_readers(void *userdata)
{
	struct td_shared_read *read = userdata;

	read->references++;
	for (struct td_reader *reader = read->readers; reader; reader = reader->next)
		reader->is_due = true;
	while (read->readers && read->readers->is_due)
		serve(read->readers);
	release(read);
}

/* ---- responses ---- */

static void end_read(struct td_shared_read *read, const struct td_error *err)
{
	read->call = NULL;
	read->reading.err = *err;
	read->reading.ended_ms = td_loop_now_ms(read->loop);
	read->reading.ended_wall_ms = td_loop_wall_ms(read->loop);
	read->reading.keyspace_additions = td_ticdc_keyspaces(read->ticdc)->additions;
	serve_readers(read);
}

static void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err,
			void *userdata)
{
	struct td_shared_read *read = userdata;

	if (err->code == TD_OK) {
		read->reading.captures =
			td_copy(&read->copies, captures, count * sizeof(*captures));
		read->reading.capture_count = count;
	}
	end_read(read, err);
}

static void select_normal(struct td_shared_read *read)
{
	struct td_reading *list = &read->reading;
	struct td_changefeed *normal =
		td_copy(&read->copies, list->changefeeds, list->changefeed_count * sizeof(*normal));

	for (size_t i = 0; i < list->changefeed_count; i++)
		if (!normal[i].lacks_sink && strcmp(normal[i].state, "warning") != 0)
			normal[list->normal_count++] = normal[i];
	list->normal = normal;
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_shared_read *read = userdata;

	if (err->code == TD_OK) {
		read->reading.changefeeds = td_copy_changefeeds(&read->copies, changefeeds, count);
		read->reading.changefeed_count = count;
		read->reading.keyspaces = *td_ticdc_listed_keyspaces(read->ticdc);
		select_normal(read);
	}
	end_read(read, err);
}

static void on_changefeed(const struct td_changefeed_info *info, const struct td_error *err,
			  void *userdata)
{
	struct td_shared_read *read = userdata;

	if (err->code == TD_OK)
		read->reading.info = td_copy(&read->copies, info, sizeof(*info));
	end_read(read, err);
}

static void on_status(const struct td_response *response, const struct td_error *err,
		      void *userdata)
{
	struct td_shared_read *read = userdata;
	const struct td_capture_status *status = &response->status;

	if (err->code == TD_OK)
		read->reading.status = td_copy(&read->copies, status, sizeof(*status));
	end_read(read, err);
}

static void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct td_shared_read *read = userdata;

	if (err->code == TD_OK) {
		read->reading.load = td_copy_load(&read->copies, load);
		read->reading.status = &read->reading.load->status;
	}
	end_read(read, err);
}

/* ---- demands ---- */

static struct td_ticdc_call *send_request(struct td_shared_read *read,
					  const struct td_demand *demand,
					  const struct td_ticdc_endpoint *endpoint)
{
	switch (demand->part) {
	case TD_VIEW_CAPTURES:
		return td_ticdc_get_captures(read->ticdc, endpoint, on_captures, read);
	case TD_VIEW_CHANGEFEEDS:
		return td_ticdc_list_checkpoints(read->ticdc, endpoint, on_changefeeds, read);
	case TD_VIEW_ALL_CHANGEFEEDS:
		return td_ticdc_list_all_changefeeds(read->ticdc, endpoint, on_changefeeds, read);
	case TD_VIEW_ONE_CHANGEFEED:
		return td_ticdc_get_changefeed(read->ticdc, endpoint, demand->changefeed,
					       on_changefeed, read);
	case TD_VIEW_STATUS:
		return td_ticdc_get_status(read->ticdc, endpoint, on_status, read);
	case TD_VIEW_METRICS:
		return td_ticdc_get_load(read->ticdc, endpoint, demand->capture, on_load, read);
	}
	abort();
}

static struct td_shared_read *add_read(const struct td_context *context, const char *key)
{
	struct td_shared_read *read = td_alloc(sizeof(*read));

	read->view = context->view;
	read->loop = context->loop;
	read->ticdc = context->ticdc;
	read->key = td_strdup(key);
	read->reading.began_ms = td_loop_now_ms(context->loop);
	read->reading.began_wall_ms = td_loop_wall_ms(context->loop);
	read->next = read->view->reads;
	read->view->reads = read;
	return read;
}

bool td_reading_lacks_new_keyspace(const struct td_reading *list, const struct td_context *context)
{
	return list->keyspace_additions != td_ticdc_keyspaces(context->ticdc)->additions;
}

static bool has_usable_value(const struct td_reading *reading, const struct td_context *context)
{
	if (reading->changefeeds && td_reading_lacks_new_keyspace(reading, context))
		return false;
	return reading->err.code == TD_OK;
}

/* Returns the read that serves a demand soonest: the newest that has ended, or else the newest that
 * is under way, because an older one may hang. Returns NULL if none serves. */
static struct td_shared_read *find_read(const struct td_context *context, const char *key,
					int64_t since_ms)
{
	struct td_shared_read *under_way = NULL;

	for (struct td_shared_read *read = context->view->reads; read; read = read->next) {
		if (read->reading.began_ms <= since_ms)
			break;
		if (strcmp(read->key, key) != 0)
			continue;
		if (!read->call && has_usable_value(&read->reading, context))
			return read;
		if (read->call && !under_way)
			under_way = read;
	}
	return under_way;
}

static struct td_ticdc_endpoint endpoint_of(const struct td_context *context,
					    const struct td_demand *demand,
					    struct td_pod_endpoint *storage)
{
	if (demand->relay)
		return *td_relay_pick(demand->relay, context);
	if (demand->pod)
		return td_remote_endpoint(context->config, demand->pod, storage);
	return demand->endpoint ? *demand->endpoint : context->process;
}

static char *new_key(const struct td_demand *demand, const struct td_ticdc_endpoint *endpoint)
{
	return td_asprintf("%d %s %s %s %s %d %d", (int)demand->part,
			   demand->capture ? demand->capture : "",
			   demand->changefeed ? demand->changefeed : "", endpoint->name,
			   endpoint->connect_to ? endpoint->connect_to : "",
			   endpoint->require_local_ip != NULL, (int)endpoint->connection);
}

static int64_t since_ms_of(const struct td_reader *reader, const struct td_demand *demand)
{
	if (!demand->since_ms)
		return td_loop_now_ms(reader->context->loop);
	return td_max_ms(demand->since_ms, reader->last ? reader->last->began_ms : TD_NEVER_MS);
}

void td_view_demand(struct td_reader *reader, const struct td_demand *demand)
{
	const struct td_context *context = reader->context;
	struct td_pod_endpoint storage;
	const struct td_ticdc_endpoint endpoint = endpoint_of(context, demand, &storage);
	char *key = new_key(demand, &endpoint);
	struct td_shared_read *read;

	/* A reader gives up the read that it has waited for, because that may hang. */
	td_reader_cancel(reader);
	read = find_read(context, key, since_ms_of(reader, demand));
	if (!read) {
		read = add_read(context, key);
		read->call = send_request(read, demand, &endpoint);
	} else if (!read->call) {
		if (!read->timer)
			read->timer = td_timer_new(read->loop, serve_readers, read);
		td_timer_arm(read->timer, 0);
	}
	reader->relay = demand->relay;
	reader->relay_epoch = demand->relay ? demand->relay->epoch : 0;
	join(reader, read);
	free(key);
}
