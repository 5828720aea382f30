/* What a command leaves for the next, because TiCDC does not remember it: when a changefeed was
 * paused, and how far a changefeed had come before a replay.
 *
 * Each note is an annotation of the cluster's Lease, which all sidecars may write. A note is void
 * after a week, and the next write removes it. */
#ifndef TD_INCIDENT_NOTES_H
#define TD_INCIDENT_NOTES_H

#include "incident/invocation.h"

enum td_note_kind { TD_NOTE_PAUSE, TD_NOTE_REPLAY };

/* A note that does not exist is all zero. */
struct td_note {
	/* When the pause or the replay was requested, and the checkpoint at that time. */
	int64_t wall_ms;
	uint64_t checkpoint_tso;
	/* For a pause: when a user last ran the command "pause", or 0. */
	int64_t command_wall_ms;
	/* For a pause: see struct td_pause. */
	bool is_repeated;
	/* For a replay: its start, and the highest checkpoint before this or any earlier replay. */
	uint64_t from_tso;
	uint64_t reached_tso;
	/* True if the replay is known to have started at from_tso. */
	bool has_begun;
};

/* True if this checkpoint lies within a replay that is not known to have started at its TSO. A
 * plain resume could then leave out changes (replay_start.h). */
bool td_note_awaits_start(const struct td_note *replay, uint64_t checkpoint_tso);

/* True if the replay has skipped the rest of an earlier replay. */
bool td_note_gives_up(const struct td_note *replay);

/* True if the replay is proven, and a replay from this TSO would only repeat it, or a part of it.
 */
bool td_note_covers(const struct td_note *replay, uint64_t from_tso);

struct td_notes {
	struct td_invocation *run;
	/* The Lease as it was last read or written, or NULL if there is none. */
	json_t *lease;
	/* The annotations that the next save sets or removes. */
	json_t *changes;
	/* Why the load or a save has failed. Nothing is saved until a load has succeeded. */
	struct td_error err;
};

void td_notes_load(struct td_notes *notes, struct td_invocation *run);
/* Reads the Lease again, and keeps the unsaved changes. */
void td_notes_reload(struct td_notes *notes);
void td_notes_done(struct td_notes *notes);

/* The changefeed's name and creation identify a note, so a recreated changefeed has none. */
struct td_note td_notes_get(const struct td_notes *notes, enum td_note_kind kind,
			    const struct td_pause *subject);

/* Calls `visit` for the note of each changefeed's last replay. */
typedef void (*td_replay_fn)(const char *changefeed, const struct td_note *replay, void *userdata);
void td_notes_visit_replays(const struct td_notes *notes, td_replay_fn visit, void *userdata);

/* Sets a note, or removes it if `note` is NULL. That takes effect with the next save. */
void td_notes_set(struct td_notes *notes, enum td_note_kind kind, const struct td_pause *subject,
		  const struct td_note *note);

/* Returns false if there are changes that could not be stored. */
bool td_notes_save(struct td_notes *notes);

#endif
