/* A checkpoint that stands still can open a gate. So the poll forgets the checkpoints after a gap
 * in its lists, during which TiCDC may have been down. */
#include "drain/checkpoint_poll.h"

/* If the lists fail for this long, the changefeeds get a new chance to advance afterwards. */
#define OUTAGE_MS 10000

void td_checkpoint_poll_done(struct td_checkpoint_poll *poll)
{
	poll->is_watching = false;
	poll->call = td_ticdc_cancel(poll->call);
	td_checkpoints_done(&poll->checkpoints);
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_checkpoint_poll *poll = userdata;

	poll->call = NULL;
	if (err->code == TD_OK)
		td_checkpoints_add_list(&poll->checkpoints, changefeeds, count, poll->sent_ms,
					poll->sent_wall_ms);
	else if (poll->sent_ms - poll->checkpoints.listed_ms >= OUTAGE_MS)
		td_checkpoints_done(&poll->checkpoints);
}

const struct td_checkpoints *td_checkpoint_poll_watch(struct td_checkpoint_poll *poll,
						      int64_t period_ms)
{
	const struct td_context *context = poll->context;
	int64_t now_ms = td_loop_now_ms(context->loop);
	bool is_due = !poll->is_watching || now_ms - poll->sent_ms >= period_ms;

	poll->is_watching = true;
	if (is_due && !poll->call) {
		poll->sent_ms = now_ms;
		poll->sent_wall_ms = td_loop_wall_ms(context->loop);
		poll->call = td_ticdc_list_checkpoints(context->ticdc, &context->process,
						       on_changefeeds, poll);
	}
	return &poll->checkpoints;
}

void td_checkpoint_poll_offer(struct td_checkpoint_poll *poll,
			      const struct td_changefeed *changefeeds, size_t count,
			      int64_t sent_ms, int64_t sent_wall_ms)
{
	/* The lists must be recorded in the order of their requests. */
	bool is_next = !poll->call && sent_ms > poll->sent_ms;

	if (!poll->is_watching || !is_next)
		return;
	poll->sent_ms = sent_ms;
	poll->sent_wall_ms = sent_wall_ms;
	td_checkpoints_add_list(&poll->checkpoints, changefeeds, count, sent_ms, sent_wall_ms);
}
