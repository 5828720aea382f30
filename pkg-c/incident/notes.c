/* A merge patch changes only the annotations that it names. So commands for different changefeeds
 * do not conflict, and the Lease's holder and record stay as they are. */
#include "incident/notes.h"

#include "api/lease.h"
#include "base/hash.h"
#include "base/json.h"

#include <inttypes.h>
#include <stdlib.h>

#define KEY_PREFIX "drain.ticdc.dev/note-"
#define KEY_MAX 64
#define VALID_MS ((int64_t)7 * 24 * 3600 * 1000)

/* ---- one note ---- */

bool td_note_awaits_start(const struct td_note *replay, uint64_t checkpoint_tso)
{
	bool is_replaying =
		replay->from_tso <= checkpoint_tso && checkpoint_tso < replay->reached_tso;

	return is_replaying && !replay->has_begun;
}

bool td_note_gives_up(const struct td_note *replay)
{
	return replay->from_tso > replay->checkpoint_tso;
}

bool td_note_covers(const struct td_note *replay, uint64_t from_tso)
{
	bool is_within = replay->from_tso <= from_tso && from_tso <= replay->reached_tso;

	return is_within && replay->has_begun && !td_note_gives_up(replay);
}

static void format_key(enum td_note_kind kind, const struct td_pause *subject, char into[KEY_MAX])
{
	char identity[TD_NAME_MAX + TD_CREATE_TIME_MAX];

	td_snprintf_utf8(identity, sizeof(identity), "%s %s", subject->changefeed,
			 subject->create_time);
	td_snprintf_utf8(into, KEY_MAX, KEY_PREFIX "%s-%016" PRIx64,
			 kind == TD_NOTE_PAUSE ? "pause" : "replay", td_hash_string(identity));
}

static uint64_t read_number(const json_t *object, const char *key)
{
	json_int_t number = json_integer_value(json_object_get(object, key));

	return number > 0 ? (uint64_t)number : 0;
}

/* Returns a zeroed note if the annotation is missing, damaged or void. */
static struct td_note decode(const json_t *annotation, int64_t wall_ms)
{
	const char *text = json_string_value(annotation);
	struct td_error ignored;
	json_t *object = text ? td_json_parse(text, strlen(text), 0, &ignored) : NULL;
	const struct td_note note = {.wall_ms = (int64_t)read_number(object, "unixMs"),
				     .command_wall_ms = (int64_t)read_number(object, "commandMs"),
				     .checkpoint_tso = read_number(object, "checkpoint"),
				     .from_tso = read_number(object, "from"),
				     .reached_tso = read_number(object, "reached"),
				     .is_repeated =
					     json_is_true(json_object_get(object, "repeated")),
				     .has_begun = json_is_true(json_object_get(object, "begun"))};

	json_decref(object);
	return td_pause_is_recent(note.wall_ms, VALID_MS, wall_ms) ? note : (struct td_note){0};
}

static void set_number(json_t *object, const char *key, uint64_t number)
{
	if (number)
		(void)json_object_set_new(object, key, json_integer((json_int_t)number));
}

static json_t *encode(const char *changefeed, const struct td_note *note)
{
	json_t *object = json_pack("{s:s}", "changefeed", changefeed);
	json_t *annotation;
	char *text;

	set_number(object, "unixMs", (uint64_t)note->wall_ms);
	set_number(object, "commandMs", (uint64_t)note->command_wall_ms);
	set_number(object, "checkpoint", note->checkpoint_tso);
	set_number(object, "from", note->from_tso);
	set_number(object, "reached", note->reached_tso);
	if (note->is_repeated)
		(void)json_object_set_new(object, "repeated", json_true());
	if (note->has_begun)
		(void)json_object_set_new(object, "begun", json_true());
	text = json_dumps(object, JSON_COMPACT);
	annotation = json_string(text);
	free(text);
	json_decref(object);
	return annotation;
}

static json_t *annotations_of(const struct td_notes *notes)
{
	return td_json_get_path(notes->lease, "metadata.annotations");
}

struct td_note td_notes_get(const struct td_notes *notes, enum td_note_kind kind,
			    const struct td_pause *subject)
{
	char key[KEY_MAX];

	format_key(kind, subject, key);
	return decode(json_object_get(annotations_of(notes), key),
		      td_invocation_wall_ms(notes->run));
}

void td_notes_visit_replays(const struct td_notes *notes, td_replay_fn visit, void *userdata)
{
	static const char prefix[] = KEY_PREFIX "replay-";
	json_t *annotations = annotations_of(notes);
	const json_t *annotation;
	const char *key;

	json_object_foreach (annotations, key, annotation) {
		const struct td_note note = decode(annotation, td_invocation_wall_ms(notes->run));
		bool is_replay = strncmp(key, prefix, strlen(prefix)) == 0;
		json_t *object;

		if (!is_replay || !note.from_tso)
			continue;
		object = json_loads(json_string_value(annotation), 0, NULL);
		visit(td_json_get_string_or(object, "changefeed", ""), &note, userdata);
		json_decref(object);
	}
}

void td_notes_set(struct td_notes *notes, enum td_note_kind kind, const struct td_pause *subject,
		  const struct td_note *note)
{
	json_t *wanted = note ? encode(subject->changefeed, note) : json_null();
	const json_t *stored;
	char key[KEY_MAX];

	format_key(kind, subject, key);
	stored = json_object_get(annotations_of(notes), key);
	if (json_equal(wanted, stored ? stored : json_null()))
		(void)json_object_del(notes->changes, key);
	else
		(void)json_object_set(notes->changes, key, wanted);
	json_decref(wanted);
}

/* ---- the Lease ---- */

static void send_request(struct td_notes *notes, enum td_kube_verb verb)
{
	char name[TD_NAME_MAX];
	struct td_kube_request request = {
		.verb = verb, .resource = &td_leases, .name = verb == TD_KUBE_CREATE ? NULL : name};

	td_lease_format_name(notes->run->context.config, name);
	if (verb != TD_KUBE_GET)
		request.body = json_pack("{s:s, s:s, s:{s:s, s:O}}", "apiVersion",
					 "coordination.k8s.io/v1", "kind", "Lease", "metadata",
					 "name", name, "annotations", notes->changes);
	json_decref(notes->lease);
	notes->lease = td_invocation_call_kube(notes->run, &request, &notes->err);
}

void td_notes_load(struct td_notes *notes, struct td_invocation *run)
{
	*notes = (struct td_notes){.run = run, .changes = json_object()};
	td_notes_reload(notes);
}

void td_notes_reload(struct td_notes *notes)
{
	send_request(notes, TD_KUBE_GET);
	if (notes->err.http_status == 404)
		td_error_clear(&notes->err);
}

void td_notes_done(struct td_notes *notes)
{
	json_decref(notes->lease);
	json_decref(notes->changes);
}

static void remove_void_notes(struct td_notes *notes)
{
	int64_t wall_ms = td_invocation_wall_ms(notes->run);
	json_t *annotations = annotations_of(notes);
	const json_t *annotation;
	const char *key;

	json_object_foreach (annotations, key, annotation) {
		bool is_note = strncmp(key, KEY_PREFIX, strlen(KEY_PREFIX)) == 0;
		bool is_void = is_note && !decode(annotation, wall_ms).wall_ms;

		if (is_void && !json_object_get(notes->changes, key))
			(void)json_object_set_new(notes->changes, key, json_null());
	}
}

bool td_notes_save(struct td_notes *notes)
{
	if (!json_object_size(notes->changes))
		return true;
	if (notes->err.code != TD_OK)
		return false;
	remove_void_notes(notes);
	send_request(notes, notes->lease ? TD_KUBE_MERGE_PATCH : TD_KUBE_CREATE);
	/* Another command has created the Lease meanwhile. */
	if (notes->err.http_status == 409)
		send_request(notes, TD_KUBE_MERGE_PATCH);
	if (notes->err.code != TD_OK)
		return false;
	(void)json_object_clear(notes->changes);
	return true;
}
