/* A checkpoint that stands still can open a gate. So the poll forgets the checkpoints after a gap
 * in its lists, during which TiCDC may have been down. */
#include "drain/checkpoint_poll.h"

/* If the lists fail for this long, the changefeeds get a new chance to advance afterwards. */
#define OUTAGE_MS 10000

void td_checkpoint_poll_done(struct td_checkpoint_poll *poll)
{
	poll->call = td_ticdc_cancel(poll->call);
	td_checkpoints_done(&poll->checkpoints);
}

static void record_failure(struct td_checkpoint_poll *poll)
{
	if (poll->sent_ms - poll->checkpoints.listed_ms >= OUTAGE_MS)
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
	else
		record_failure(poll);
	if (poll->done)
		poll->done(changefeeds, count, err, poll->userdata);
}

void td_checkpoint_poll_refresh(struct td_checkpoint_poll *poll, td_ticdc_changefeeds_fn done,
				void *userdata)
{
	const struct td_context *context = poll->context;

	/* Lists that hang may all be replaced before they time out, which is an outage, too. */
	if (poll->call)
		record_failure(poll);
	td_ticdc_cancel(poll->call);
	poll->done = done;
	poll->userdata = userdata;
	poll->sent_ms = td_loop_now_ms(context->loop);
	poll->sent_wall_ms = td_loop_wall_ms(context->loop);
	/* Only the watch needs the failed changefeeds, and any invalid checkpoint fails a list. */
	if (poll->is_watching)
		poll->call = td_ticdc_list_changefeeds(context->ticdc, &context->process,
						       on_changefeeds, poll);
	else
		poll->call = td_ticdc_list_running_changefeeds(context->ticdc, &context->process,
							       on_changefeeds, poll);
}

void td_checkpoint_poll_drop_callback(struct td_checkpoint_poll *poll)
{
	poll->done = NULL;
}

const struct td_checkpoints *td_checkpoint_poll_watch(struct td_checkpoint_poll *poll,
						      int64_t period_ms)
{
	bool begins = !poll->is_watching;
	bool is_due = begins || td_loop_now_ms(poll->context->loop) - poll->sent_ms >= period_ms;

	poll->is_watching = true;
	if (begins)
		td_checkpoints_done(&poll->checkpoints);
	if (is_due && !poll->call)
		td_checkpoint_poll_refresh(poll, NULL, NULL);
	return &poll->checkpoints;
}

void td_checkpoint_poll_end_watch(struct td_checkpoint_poll *poll)
{
	poll->is_watching = false;
}
