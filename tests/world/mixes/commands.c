/* simulate-commands [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Users run the commands changefeeds, pause, resume and replay. Every second seed takes the next story. In the other
 * lives, a user runs drawn commands beside a drawn incident, and one fault strikes during one of those commands.
 * With the environment variable STORY, all seeds take the first story whose name contains that text. */
#include "../stories/stories.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define DRAWN_COMMANDS 6
#define ALERT_MS SECONDS(300)

static int draw_ordinal(void)
{
	return (int)sim_range(0, world.owners[0].replicas - 1);
}

/* ---- drawn commands ---- */

/* The user mostly pauses what runs, and resumes or replays what is paused. Some TSOs would skip rows. */
static void draw_line(char *into, size_t size)
{
	const char *names = sim_chance(700) ? "stock" : "stock users";
	int64_t from_ms = later(SECOND, world.checkpoint_ms[SICK_FEED] - sim_range(-SECONDS(10), SECONDS(90)));

	if (sim_chance(100))
		(void)snprintf(into, size, "changefeeds");
	else if (sim_chance(is_listed_as_running(SICK_FEED) ? 850 : 200))
		(void)snprintf(into, size, "pause %s", sim_chance(300) ? "--lagging" : names);
	else if (sim_chance(400))
		(void)snprintf(into, size, "resume %s", names);
	else
		(void)snprintf(into, size, "replay %s --from %" PRIu64, names, to_tso(from_ms));
}

static struct pod *draw_pod(void)
{
	return world.traits.has_idle_controller && sim_chance(300) ? controller_newest() : pod_of(draw_ordinal());
}

static struct command *start_drawn_command(struct pod *pod)
{
	struct command *command;
	char line[128];

	draw_line(line, sizeof(line));
	command = command_start(pod, line);
	command->answer = "y";
	command->think_ms = sim_chance(700) ? 0 : sim_range(SECOND, SECONDS(30));
	return command;
}

/* ---- faults: each gets the command during which it strikes ---- */

static int64_t draw_span_ms(void)
{
	return sim_range(SECONDS(2), SECONDS(90));
}

static void kill_container(struct command *command)
{
	container_kill(command->process.pod, &command->process.pod->sidecar);
}

static void kill_coordinator(struct command *command)
{
	(void)command;
	strike_now(INCIDENT_TICDC_KILLED, THE_COORDINATOR, 0);
}

static void change_coordinator(struct command *command)
{
	(void)command;
	cluster_change_coordinator();
}

static void elect_same_capture(struct command *command)
{
	(void)command;
	reelect_coordinator(sim_range(SECONDS(2), SECONDS(10)));
}

static void resign_at_next_pause(struct command *command)
{
	(void)command;
	pause_faults.resigns_at_next_pause = true;
}

static void hang_ticdc(struct command *command)
{
	(void)command;
	strike_now(INCIDENT_TICDC_HUNG, draw_ordinal(), draw_span_ms());
}

static void lose_ticdc_requests(struct command *command)
{
	add_trouble(command->process.pod, TROUBLE_TICDC_LOSSY, draw_span_ms());
}

static void kill_api_server(struct command *command)
{
	(void)command;
	network_restart_api_server(draw_span_ms());
}

static void lose_api_requests(struct command *command)
{
	add_trouble(command->process.pod, TROUBLE_API_LOSSY, draw_span_ms());
}

static void delete_pod(struct command *command)
{
	(void)command;
	strike_now(INCIDENT_DELETION, draw_ordinal(), 0);
}

static void cut_sink_off(struct command *command)
{
	(void)command;
	pause_faults.sink_unreachable_until_ms = sim_now_ms() + draw_span_ms();
	pause_faults.sink_drops_packets = sim_chance(500);
}

static void make_sink_read_only(struct command *command)
{
	(void)command;
	replay_faults.read_only_until_ms = sim_now_ms() + draw_span_ms();
}

static void cut_next_resume(struct command *command)
{
	(void)command;
	pause_faults.cuts_next_resume = true;
}

static void prolong_hangs(struct command *command)
{
	(void)command;
	pause_faults.hangs_outlast_pauses = true;
	strike_now(INCIDENT_SINK_HUNG, draw_ordinal(), SECONDS(300));
}

static void prolong_scans(struct command *command)
{
	(void)command;
	replay_faults.scan_ms = draw_span_ms();
}

static void add_second_user(struct command *command)
{
	(void)command;
	(void)start_drawn_command(draw_pod());
}

static const struct command_fault {
	const char *name;
	void (*strike)(struct command *command);
} faults[] = {
	{"fault: the command is killed", command_kill},
	{"fault: its container is killed", kill_container},
	{"fault: the coordinator is killed", kill_coordinator},
	{"fault: another program makes the coordinator resign", change_coordinator},
	{"fault: it does so during the next pause", resign_at_next_pause},
	{"fault: the same capture wins an election", elect_same_capture},
	{"fault: a TiCDC hangs", hang_ticdc},
	{"fault: requests to TiCDC are lost or late", lose_ticdc_requests},
	{"fault: the API server is killed", kill_api_server},
	{"fault: API requests are lost or late", lose_api_requests},
	{"fault: a pod is deleted", delete_pod},
	{"fault: the sink is unreachable", cut_sink_off},
	{"fault: the sink is read-only", make_sink_read_only},
	{"fault: the next resume is cut off", cut_next_resume},
	{"fault: a hang outlasts the pause", prolong_hangs},
	{"fault: the scans are long", prolong_scans},
	{"fault: a second user runs a command", add_second_user},
};

static void strike(struct command *command)
{
	const struct command_fault *fault = &faults[sim_seed() / 2 % LENGTH(faults)];

	sim_count(fault->name);
	sim_trace("world", "* %s", fault->name);
	note_mishap(MISHAP_POD, ALERT_MS);
	note_mishap(MISHAP_CONTROLLER, ALERT_MS);
	fault->strike(command);
}

/* ---- drawn lives ---- */

static void begin_incident(void)
{
	int ordinal = draw_ordinal();

	if (sim_chance(700))
		strike_now(INCIDENT_SINK_HUNG, ordinal, sim_range(SECONDS(60), SECONDS(200)));
	wait_for_span(SECONDS(PAUSE_VALUE_S + 10));
	if (has_trouble(pod_of(ordinal), TROUBLE_SINK_HUNG) && sim_chance(250))
		changefeed_jump(SICK_FEED, pod_of(ordinal)->capture);
	if (sim_chance(600))
		strike_now(sim_chance(700) ? INCIDENT_DELETION : INCIDENT_ROLLING_RESTART, draw_ordinal(), 0);
}

static void play_drawn_commands(void)
{
	int64_t faulty_turn = sim_range(0, DRAWN_COMMANDS - 1);

	begin_incident();
	for (int turn = 0; turn < DRAWN_COMMANDS; turn++) {
		struct command *command;

		wait_for_span(sim_range(0, sim_chance(700) ? SECONDS(3) : SECONDS(40)));
		command = start_drawn_command(draw_pod());
		if (turn == faulty_turn) {
			wait_for_span(sim_range(0, sim_chance(500) ? 500 : SECONDS(4)));
			strike(command);
		}
		wait_for_exit(command);
	}
}

/* ---- a life ---- */

static const struct story *story;

/* Returns NULL past the last story. */
static const struct story *story_at(size_t index)
{
	static const struct story *const lists[] = {pause_stories, replay_stories, automatic_stories,
						    hold_stories,  jump_stories,   keyspace_stories};

	for (size_t i = 0; i < LENGTH(lists); i++)
		for (const struct story *each = lists[i]; each->name; each++)
			if (index-- == 0)
				return each;
	return NULL;
}

/* No list is empty. */
static size_t count_stories(void)
{
	size_t count = 1;

	while (story_at(count))
		count++;
	return count;
}

static const struct story *find_story(const char *text)
{
	for (size_t index = 0; story_at(index); index++)
		if (strstr(story_at(index)->name, text))
			return story_at(index);
	(void)fprintf(stderr, "STORY is \"%s\", but must be a part of a name in tests/world/stories\n", text);
	exit(2);
}

static void be_user(void *userdata)
{
	(void)userdata;
	wait_for_span(STORY_MS);
	if (story)
		story->play();
	else
		play_drawn_commands();
}

static void draw_traits(void)
{
	world.traits.has_pause_off = !sim_chance(600);
	world.traits.has_one_downstream = sim_chance(300);
	world.traits.has_idle_controller = sim_chance(300);
	world.traits.has_kafka = sim_chance(150);
	world.traits.rolling_pause_ms = sim_range(0, SECONDS(20));
}

static void live(void)
{
	world.traits = (struct traits){.arch = NATIVE,
				       .models_replays = true,
				       .first_version = {FIRST_VERSION, FIRST_VERSION},
				       .has_merged_sidecars = true,
				       .has_no_slow_joins = true,
				       .slowest_move_ms = SECONDS(2),
				       .latency_ms = 20,
				       .grace_s = 600};
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = 3};
	if (!story && sim_seed() % 2 == 0)
		story = story_at(sim_seed() / 2 % count_stories());
	if (story) {
		sim_follow_script(story->name);
		world.traits.has_pause_off = !story->pauses_automatically;
		if (story->has_tenants)
			give_changefeeds_to_tenants();
	} else {
		draw_traits();
	}
	world.busy_until_ms = STORY_MS;
	sim_name_process(sim_spawn(be_user, NULL), "user");
	world_live();
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {PAUSE_SUCCEEDED, RESUME_SUCCEEDED, REPLAY_SUCCEEDED,
						      TRUE_START,      LATE_START,	 FAILED_START,
						      CUT_OFF_RESUME,  MISSED_PAUSE,	 NULL};
	static const char *const no_counts[] = {NULL};
	static char target[200] = "simulate-commands";
	const char *text = getenv("STORY");
	struct simulation simulation = {
		.make_target = target, .live = live, .usual_lives = 216, .required_counts = required_counts};

	if (text && text[0]) {
		story = find_story(text);
		simulation.required_counts = no_counts;
		(void)snprintf(target, sizeof(target), "simulate-commands STORY=\"%s\"", story->name);
	}
	return sim_main(argc, argv, &simulation);
}
