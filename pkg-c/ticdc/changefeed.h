/* Reads, pauses and resumes one changefeed, which is named as "keyspace/name". These calls follow
 * the rules of client.h. */
#ifndef TD_TICDC_CHANGEFEED_H
#define TD_TICDC_CHANGEFEED_H

#include "ticdc/client.h"

#define TD_CREATE_TIME_MAX 48
#define TD_CHANGEFEED_ERROR_MAX 512
/* The timeout of a pause or a resume. It is long, because a request that is cut off can leave
 * TiCDC's coordinator and etcd with different states. */
#define TD_CHANGEFEED_REQUEST_MS 60000

enum td_changefeed_state {
	/* The changefeed replicates, or TiCDC retries it by itself. */
	TD_CHANGEFEED_RUNNING,
	TD_CHANGEFEED_STOPPED,
	TD_CHANGEFEED_FAILED,
	/* The changefeed does not exist, or has reached its target. */
	TD_CHANGEFEED_GONE,
};

/* Returns false, and leaves *ret unchanged, if the text is NULL or no state of TiCDC's. */
bool td_changefeed_parse_state(const char *text, enum td_changefeed_state *ret);

/* True for the URI of a storage sink, whose tables close only at its next flush. Accepts NULL. */
bool td_sink_is_storage(const char *sink_uri);

struct td_changefeed_info {
	enum td_changefeed_state state;
	uint64_t checkpoint_tso;
	/* TiCDC's text, which tells two changefeeds of the same name apart. */
	char create_time[TD_CREATE_TIME_MAX];
	/* True if the coordinator has assigned the maintainer to a capture. A pause undoes that at
	 * once, however long the maintainer takes to close. */
	bool is_assigned;
	/* True if the changefeed has failed, or is being retried. The text is TiCDC's, or "". */
	bool has_error;
	char error[TD_CHANGEFEED_ERROR_MAX];
	/* True if the sink is a message queue or a storage, from which other programs read. */
	bool has_consumers;
	bool has_storage_sink;
	/* True if the changefeed's configuration lets TiCDC split tables. */
	bool may_split_tables;
	/* True in TiCDC's bdr_mode, which leaves out the writes that come from the downstream. */
	bool is_bidirectional;
};

/* True if the changefeed runs. If it has missed a pause, its state can say "stopped", but it stays
 * assigned. */
static inline bool td_changefeed_runs(const struct td_changefeed_info *changefeed)
{
	if (changefeed->state == TD_CHANGEFEED_STOPPED)
		return changefeed->is_assigned;
	return changefeed->state == TD_CHANGEFEED_RUNNING;
}

/* True for the checkpoint that an election gives a changefeed whose pause is closing. */
static inline bool td_checkpoint_is_lost(uint64_t tso)
{
	return tso <= 1;
}

/* True if TiCDC has stored such a checkpoint, so that only a replay starts the changefeed again. */
static inline bool td_changefeed_needs_replay(const struct td_changefeed_info *changefeed)
{
	return changefeed->state == TD_CHANGEFEED_FAILED &&
	       td_checkpoint_is_lost(changefeed->checkpoint_tso);
}

typedef void (*td_ticdc_changefeed_fn)(const struct td_changefeed_info *info,
				       const struct td_error *err, void *userdata);

/* An ordinary build of TiCDC ignores the keyspace, and serves the changefeed of "default". Such a
 * response is an error with TD_ERROR_CAUSE_INVALID_NAME, as is a name that TiCDC refuses. */
struct td_ticdc_call *td_ticdc_get_changefeed(struct td_ticdc_client *client,
					      const struct td_ticdc_endpoint *endpoint,
					      const char *changefeed, td_ticdc_changefeed_fn done,
					      void *userdata);

typedef void (*td_ticdc_done_fn)(const struct td_error *err, void *userdata);

/* The state becomes "stopped" at once, but TiCDC responds only when the maintainer has closed. */
struct td_ticdc_call *td_ticdc_post_pause(struct td_ticdc_client *client,
					  const struct td_ticdc_endpoint *endpoint,
					  const char *changefeed, td_ticdc_done_fn done,
					  void *userdata);

/* Resumes the changefeed from its own checkpoint. */
struct td_ticdc_call *td_ticdc_post_resume(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, td_ticdc_done_fn done,
					   void *userdata);

/* Resumes the changefeed from from_tso. TiCDC does not refuse a value that skips rows. */
struct td_ticdc_call *td_ticdc_post_replay(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, uint64_t from_tso,
					   td_ticdc_done_fn done, void *userdata);

#endif
