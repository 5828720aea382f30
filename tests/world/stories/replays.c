/* The stories of the command replay. The judges check that each success is a true start, so the stories mostly say which
 * commands must succeed, and what the others must tell their user. */
#include "stories.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLAY "replay stock --yes --from %" PRIu64
#define ADVANCES "the replay has begun, and its checkpoint advances"
#define UNPROVEN "may NOT have started"
#define REPLAYED "was already replayed"

/* The TSO of the story's replay, and the checkpoint before it. */
static uint64_t from_tso, reached_tso;

static void pause_for_replay(void)
{
	succeeds("paused until you resume it", "pause stock");
	reached_tso = to_tso(world.checkpoint_ms[SICK_FEED]);
	from_tso = to_tso(world.checkpoint_ms[SICK_FEED] - SECONDS(100));
}

static void expect_tso(const struct command *command, const char *words, uint64_t tso)
{
	char text[TSO_TEXT_MAX];

	(void)snprintf(text, sizeof(text), "%s %" PRIu64 "\n", words, tso);
	expect_output(command, text);
}

/* Does what a replay that has failed advises. */
static void pause_and_replay_again(const struct command *failed)
{
	expect_output(failed, "Pause it now, and do not resume it");
	expect_tso(failed, "replay again: kubectl ticdc-drain replay default/stock --from", from_tso);
	expect_tso(succeeds("do not resume it", "pause stock"), "--from", from_tso);
	replay_faults.read_only_until_ms = 0;
	expect_tso(fails("NOT resumed", "resume stock"), "--from", from_tso);
	succeeds(ADVANCES, REPLAY, from_tso);
}

static void expect_late_start(void)
{
	wait_for_span(SECONDS(15));
	expect(!starts[SICK_FEED].is_due && !starts[SICK_FEED].true_start_ms, "the replay has started late");
}

/* ---- refusals ---- */

static void refuse_unsafe_replays(void)
{
	static const char *const answers[] = {NULL, "", "no", "yesterday"};

	fails("is not paused", REPLAY, to_tso(SECONDS(60)));
	pause_for_replay();
	fails("would skip rows", REPLAY, reached_tso + 1);
	fails("default/users is not paused", REPLAY " users", from_tso);
	fails("nothing was replayed", REPLAY " typo", from_tso);
	for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
		struct command *asking = start_in(0, "replay stock --from %" PRIu64, from_tso);

		asking->answer = answers[i];
		expect_exit(asking, 1, "answer yes, or add --yes");
	}
	expect(changefeeds[SICK_FEED].is_shown_stopped, "the changefeed is still paused");
}

static struct command *ask_slowly(int ordinal, uint64_t tso)
{
	struct command *asking = start_in(ordinal, "replay stock --from %" PRIu64, tso);

	asking->answer = "y";
	asking->think_ms = SECONDS(100);
	wait_for_output(asking, "[y/N]");
	return asking;
}

static void answer_late(void)
{
	pause_for_replay();
	expect_output(expect_exit(ask_slowly(0, from_tso), 0, ADVANCES), "DDLs are repeated");
}

static void take_way_out(void)
{
	uint64_t earlier_tso;

	pause_for_replay();
	earlier_tso = to_tso(world.checkpoint_ms[SICK_FEED] - SECONDS(130));
	expect_tso(succeeds(ADVANCES, REPLAY, from_tso), "--from", reached_tso);
	succeeds("its replay has not finished", "pause stock");
	expect_tso(succeeds(ADVANCES, REPLAY, earlier_tso), "--from", reached_tso);
	succeeds("its replay has not finished", "pause stock");
	expect_tso(expect_exit(start_in(1, REPLAY, reached_tso + 1), 1, "would skip rows"), "use --from", reached_tso);
	expect_exit(start_in(1, REPLAY, reached_tso), 0, "skips the rest");
}

static void recreate_paused(void)
{
	changefeed_create(SICK_FEED);
	(void)changefeed_pause(SICK_FEED);
	changefeeds[SICK_FEED].is_paused_by_user = true;
}

static void recreate_before_answer(void)
{
	struct command *asking;

	pause_for_replay();
	asking = ask_slowly(0, from_tso);
	recreate_paused();
	expect_exit(asking, 1, "was recreated meanwhile");
}

static void recreate_during_replay(void)
{
	pause_for_replay();
	succeeds(ADVANCES, REPLAY, from_tso);
	recreate_paused();
	wait_for_span(SECONDS(5));
	fails("would skip rows", REPLAY, reached_tso);
}

static void replay_bidirectional(void)
{
	changefeeds[SICK_FEED].is_bidirectional = true;
	pause_for_replay();
	fails("the replication of default/stock is bidirectional", "replay stock --from %" PRIu64, from_tso);
}

static void replay_automatic_pause(void)
{
	pause_for_third_pod();
	daemon_refusal = refuse_writes_of_pauses;
	wait_until(has_third_pod_rejoined, "the replacement joins");
	wait_for_span(SECONDS(15));
	expect_output(succeeds(ADVANCES, REPLAY, to_tso(SECONDS(60))), TAKEN_OVER);
	daemon_refusal = NULL;
}

static void replay_two(void)
{
	succeeds("", "pause stock users");
	from_tso = to_tso(SECONDS(60));
	expect_output(succeeds("default/stock: " ADVANCES, REPLAY " users", from_tso), "default/users: " ADVANCES);
	succeeds("this replay has already begun", REPLAY " users", from_tso);
}

/* ---- what comes after a replay ---- */

/* Users paste the last command that they see. */
static void expect_last_line(const struct command *command, const char *text)
{
	const char *line = td_buf_str(&command->output);
	const char *line_end;

	while ((line_end = strchr(line, '\n')) && line_end[1])
		line = line_end + 1;
	expect(strstr(line, text) != NULL, "the output ends with the next step");
}

static bool has_caught_up(void)
{
	return to_tso(world.checkpoint_ms[SICK_FEED]) > reached_tso;
}

static void replay_and_catch_up(void)
{
	const struct command *first;

	pause_for_replay();
	first = succeeds(ADVANCES, REPLAY, from_tso);
	expect(!command_has_said(first, REPLAYED), "the first replay tells of no other");
	expect_last_line(first, "Next, compare the data");
	wait_until(has_caught_up, "the replay catches up");
}

static bool tells_of_former_replay(uint64_t tso)
{
	return command_has_said(fails("answer yes", "replay stock --from %" PRIu64, tso), REPLAYED);
}

static void repeat_finished_replay(void)
{
	replay_and_catch_up();
	expect_output(fails("is not paused", REPLAY, from_tso + 1), REPLAYED);
	succeeds("", "pause stock");
	expect(tells_of_former_replay(from_tso), "the same replay is known");
	expect(tells_of_former_replay(reached_tso), "a part of that replay is known");
	expect(!tells_of_former_replay(from_tso - 1), "an earlier TSO repairs more");
	expect(!tells_of_former_replay(reached_tso + 1), "a later TSO repairs another loss");
}

static void repeat_after_garbage_collection(void)
{
	const struct command *second;

	replay_and_catch_up();
	replay_faults.safe_point_tso = reached_tso;
	succeeds("", "pause stock");
	second = fails("NOT replayed again", REPLAY, from_tso);
	expect_last_line(second, "kubectl ticdc-drain resume default/stock");
	expect(tells_of_former_replay(from_tso), "the first replay keeps its note");
	fails("copy the tables from the upstream instead", REPLAY, from_tso - 1);
	succeeds("its checkpoint advances", "resume stock");
}

static void give_replay_up(void)
{
	pause_for_replay();
	succeeds(ADVANCES, REPLAY, from_tso);
	succeeds("its replay has not finished", "pause stock");
	expect_last_line(succeeds("skips the rest", REPLAY, reached_tso), "Next, copy its tables");
	succeeds("", "pause stock");
	expect(!tells_of_former_replay(reached_tso), "to give up is no replay");
}

/* ---- starts that go wrong ---- */

static void replay_into_read_only_sink(void)
{
	const struct command *failed;

	pause_for_replay();
	replay_faults.read_only_until_ms = NEVER;
	failed = fails("NOT replayed", REPLAY, from_tso);
	expect_output(failed, "--read-only");
	expect_tso(failed, "from before the replay: kubectl ticdc-drain replay default/stock --from", reached_tso);
	fails("NOT replayed", REPLAY, from_tso);
	pause_and_replay_again(failed);
}

static void replay_from_earlier_tso(void)
{
	pause_for_replay();
	succeeds(ADVANCES, REPLAY, from_tso);
	from_tso = to_tso(SECONDS(20));
	fails("is not paused", REPLAY, from_tso);
	succeeds("its replay has not finished", "pause stock");
	replay_faults.read_only_until_ms = NEVER;
	pause_and_replay_again(fails("NOT replayed", REPLAY, from_tso));
}

static void delay_start(void)
{
	world.ticdc.feeds[SICK_FEED].retry_ms = sim_now_ms() + SECONDS(15);
}

static void fail_after_slow_start(void)
{
	pause_for_replay();
	replay_faults.on_replay = delay_start;
	replay_faults.read_only_until_ms = NEVER;
	pause_and_replay_again(fails("NOT replayed", REPLAY, from_tso));
}

static void fail_first_start(void)
{
	replay_faults.read_only_until_ms = sim_now_ms() + SECONDS(5);
}

static void repeat_after_late_start(void)
{
	pause_for_replay();
	replay_faults.on_replay = fail_first_start;
	fails("NOT replayed", REPLAY, from_tso);
	expect_late_start();
	pause_and_replay_again(fails(UNPROVEN, REPLAY, from_tso));
}

static void replay_beside(void (*fault)(void))
{
	const struct command *failed;

	pause_for_replay();
	replay_faults.on_replay = fault;
	failed = fails(UNPROVEN, REPLAY, from_tso);
	expect_late_start();
	pause_and_replay_again(failed);
}

static void replay_before_election(void)
{
	replay_beside(cluster_change_coordinator);
}

static void elect_same_capture(void)
{
	reelect_coordinator(SECONDS(3));
}

static void replay_before_reelection(void)
{
	replay_beside(elect_same_capture);
}

static void hide_failed_start(void)
{
	fail_first_start();
	add_trouble(pod_of(0), TROUBLE_TICDC_SILENT, SECONDS(14));
}

static void replay_with_gap_in_reads(void)
{
	replay_beside(hide_failed_start);
}

/* A queue has no record, so an election does its replay no harm. */
static void replay_into_kafka(void)
{
	world.traits.has_kafka = true;
	pause_for_replay();
	replay_faults.on_replay = cluster_change_coordinator;
	expect_output(succeeds(ADVANCES, REPLAY, from_tso), "the sink of default/stock is read by consumers");
}

/* ---- slow starts, other users and the notes ---- */

static void replay_with_long_scan(void)
{
	const struct command *waiting;

	pause_for_replay();
	replay_faults.scan_ms = SECONDS(90);
	waiting =
		fails("runs from the TSO, but its checkpoint has not advanced yet. Wait, because a scan", REPLAY, from_tso);
	expect_last_line(waiting, "Next, wait longer");
	succeeds("this replay has already begun", REPLAY, from_tso);
}

static void replay_as_second_user(void)
{
	struct command *second;

	pause_for_replay();
	second = ask_slowly(1, to_tso(SECONDS(100)));
	succeeds(ADVANCES, REPLAY, from_tso);
	expect_exit(start_in(2, REPLAY, from_tso), 0, "this replay has already begun");
	expect_exit(second, 1, "is not paused");
	expect_exit(start_in(1, REPLAY, from_tso), 0, "this replay has already begun");
}

static bool has_refused_note;

static json_t *refuse_first_note_of_start(const struct api_request *request)
{
	char *body = request->body ? json_dumps(request->body, 0) : NULL;
	bool is_refused = !has_refused_note && body && strstr(body, "begun");

	free(body);
	has_refused_note |= is_refused;
	return is_refused ? api_status(500, "InternalError", "etcdserver: request timed out") : NULL;
}

static void replay_with_failed_save(void)
{
	pause_for_replay();
	replay_faults.scan_ms = SECONDS(10);
	command_refusal = refuse_first_note_of_start;
	succeeds(ADVANCES, REPLAY, from_tso);
	expect(has_refused_note, "a save has failed");
	succeeds("its replay has not finished", "pause stock");
	succeeds("its checkpoint advances", "resume stock");
}

/* TiCDC refuses one of the two requests, whose command must not take the other's start for its own. */
static void replay_at_once(void)
{
	struct command *first, *second;

	pause_for_replay();
	first = start_in(0, REPLAY, from_tso);
	second = start_in(1, REPLAY, to_tso(SECONDS(100)));
	wait_for_exit(first);
	wait_for_exit(second);
}

const struct story replay_stories[] = {
	{"two replays at once, from different TSOs", .play = replay_at_once},
	{"replays that are refused", .play = refuse_unsafe_replays},
	{"an answer after 100 s", .play = answer_late},
	{"the way out of two replays", .play = take_way_out},
	{"a replay of two changefeeds", .play = replay_two},
	{"a replay into a read-only sink", .play = replay_into_read_only_sink},
	{"a replay that is repeated after its late start", .play = repeat_after_late_start},
	{"an election just after a replay's request", .play = replay_before_election},
	{"such an election that the same capture wins", .play = replay_before_reelection},
	{"a gap in a replay's reads", .play = replay_with_gap_in_reads},
	{"a replay into Kafka", .play = replay_into_kafka},
	{"a replay with a scan of 90 s", .play = replay_with_long_scan},
	{"a second user's replay from another pod", .play = replay_as_second_user},
	{"a failed save of a replay's note", .play = replay_with_failed_save},
	{"a changefeed is recreated before the answer", .play = recreate_before_answer},
	{"a changefeed is recreated during its replay", .play = recreate_during_replay},
	{"a replay of a bidirectional changefeed", .play = replay_bidirectional},
	{"a replay of an automatic pause", replay_automatic_pause, .pauses_automatically = true},
	{"a second replay from an earlier TSO fails", .play = replay_from_earlier_tso},
	{"a start that fails after 15 s", .play = fail_after_slow_start},
	{"a replay is repeated after it has caught up", .play = repeat_finished_replay},
	{"a replay is repeated after garbage collection", .play = repeat_after_garbage_collection},
	{"a replay is given up", .play = give_replay_up},
	{0},
};
