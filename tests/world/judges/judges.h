/* What the world tells its judges. rollout.h and the reports_ files have their rules. */
#ifndef TD_WORLD_JUDGES_JUDGES_H
#define TD_WORLD_JUDGES_JUDGES_H

#include "../world.h"

/* ---- the rollout ---- */

#define QUIET_MS SECONDS(600)

void judge_rollout_step(void); /* every SLOW_TICK_MS */
void judge_sent(const struct api_request *request);
void judge_changed(const char *plural, const json_t *before, const json_t *after, const struct api_request *cause);
void judge_lost_sidecars_step(void); /* every SLOW_TICK_MS */
void judge_lost_sidecars_changed(const char *plural, const json_t *after);
void judge_eviction(const struct pod *pod, const struct api_request *request); /* or a deletion by the controller */
void judge_budget_refusal(const struct pod *pod);			       /* of an eviction, also as a dry run */
void judge_image_update(const struct pod *pod, const struct api_request *request);

/* What keeps the rollout from being over; NULL: nothing. */
const char *judge_unfinished(void);

/* Between these, QUIET_MS pass in which nothing happens. */
void judge_begin_quiet_period(void);
void judge_end_quiet_period(void);

/* ---- the versions after v8.5.8 ---- */

void judge_drain_of_later_version(const struct pod *caller, int capture); /* before TiCDC serves the request */
void judge_skipped_table(int feed, int origin);				  /* of its maintainer's move */
void judge_stopped_writes(int capture);					  /* every tick in which its tables lack a lease */

/* ---- drains and reports ---- */

#define DRAIN_BEGUN "way: a drain began"
#define PLAIN_FOR_LAG "way: a plain stop beside a lag that is not paused"
#define PLAIN_FOR_STORAGE "way: a plain stop beside a storage sink"
#define PLAIN_FOR_SPLIT_TABLE "way: a plain stop beside a split table"
#define PLAIN_FOR_READS "way: a plain stop after a minute of failed reads"
#define PLAIN_FOR_NEW_TABLES "way: a plain stop because tables are being created"
#define PLAIN_FOR_FOLLOWERS "way: a plain stop because tables did not leave first"
#define PLAIN_FOR_CONNECTIONS "way: a plain stop for the connections of TLS"

void truth_note_new_pod(void);
void truth_note_read(const struct pod *reader, int capture, int64_t sent_ms); /* of its metrics */
void truth_note_drain_served(int capture);
void truth_note_ticdc_ends(struct pod *pod, bool was_killed); /* before the process loses its work */
void stalled_work_note_event(const json_t *event);
/* True if a sink stalls a classic Kafka changefeed, and its checkpoint shows that. */
bool is_kafka_visibly_stalled(void);

void judge_reports_tick(void);
void judge_write(const json_t *before, const json_t *after, const struct api_request *cause); /* of a DrainRequest */
void judge_alarms(const char *plural, const json_t *object);
void judge_gate_opened(struct pod *pod, const char *line);
void judge_drain_call(const struct daemon *caller, int capture);
/* When the reader last read the pod's metrics, or should have. */
int64_t last_read_ms(const struct pod *reader, const struct pod *pod);
void judge_drain_begins(const struct pod *caller, int capture, int64_t read_ms);
void judge_hand_off(const struct pod *caller, int capture); /* for each of its moves */
void judge_resignation(const struct daemon *caller);
/* When its request is sent. `waits`: for the end of the move. */
void judge_single_move(const struct pod *caller, int feed, int number, int destination, bool waits);
void judge_reports_end(void);

#endif
