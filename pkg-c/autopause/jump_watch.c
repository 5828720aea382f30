/* A round reads one report, takes an inventory, and saves the jumps that this shows to be over. The
 * save names the report's version, so it cannot end a jump that was recorded after the inventory
 * had begun. A round that fails changes nothing, and the next one repeats it. */
#include "autopause/jump_watch.h"

#include "api/drainrequest.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "health/inventory.h"
#include "kube/version.h"

/* The first daemon's interval between rounds. Each further daemon adds as much. */
#define INTERVAL_MS 5000
/* Metrics are costly for TiCDC, so a report of this age gets the longer interval. Its jump stays
 * open while the changefeed is paused or removed, which looks like another cluster's list. */
#define OLD_REPORT_MS 600000
#define LONG_INTERVAL_MS 30000

struct td_jump_watch {
	const struct td_context *context;
	struct td_timer *timer;
	struct td_inventory inventory;
	/* True from the wait before a round until its end. */
	bool is_busy;
	/* The name of the last round's report, and that report as the round has read it. */
	char name[TD_NAME_MAX];
	json_t *report;
};

/* Returns the next finished report with an open jump, or NULL. The reports take turns. */
static const struct td_kube_object *next_report(const struct td_jump_watch *watch)
{
	const struct td_kube_object *first = NULL;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(watch->context->drains, i)); i++) {
		if (!td_drainrequest_of(object)->is_finished ||
		    !td_jumps_of_report(watch->context, object))
			continue;
		if (strcmp(object->name, watch->name) > 0)
			return object;
		if (!first)
			first = object;
	}
	return first;
}

static void end_round(struct td_jump_watch *watch)
{
	json_decref(watch->report);
	watch->report = NULL;
	td_inventory_done(&watch->inventory);
	watch->is_busy = false;
	td_jump_watch_enqueue(watch);
}

static void on_saved(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_jump_watch *watch = userdata;

	(void)object;
	if (err->code != TD_OK)
		td_log(TD_LOG_INFO, "report_not_written", "request", watch->name, "error",
		       err->text, "message", "the end of a jump will be recorded later", NULL);
	end_round(watch);
}

static void save(struct td_jump_watch *watch, const struct td_lagging_list *list)
{
	const struct td_kube_request request = {.verb = TD_KUBE_MERGE_PATCH,
						.resource = &td_drainrequests,
						.name = watch->name,
						.subresource = "status",
						.body = json_pack("{s:{}}", "status")};

	td_lagging_field_write(json_object_get(request.body, "status"), list);
	td_patch_require_version(
		request.body, td_json_get_string_or(watch->report, "metadata.resourceVersion", ""));
	(void)td_kube_start(watch->context->kube, &request, on_saved, watch);
}

static bool shows_no_jump(const struct td_inventory *inventory, const char *changefeed)
{
	const struct td_pause_hazards hazards = td_inventory_find_hazards(inventory, changefeed);

	return !hazards.jump_pod && !hazards.may_hide_jump;
}

static void on_inventory(void *userdata)
{
	struct td_jump_watch *watch = userdata;
	struct td_lagging_list list = {0};
	bool has_changes = false;

	td_lagging_field_read(watch->report, &list);
	for (size_t i = 0; i < list.count; i++) {
		struct td_lagging_changefeed *entry = &list.at[i];

		if (entry->risk == TD_RISK_JUMP && shows_no_jump(&watch->inventory, entry->name)) {
			entry->risk = TD_RISK_EARLIER_JUMP;
			has_changes = true;
		}
	}
	if (has_changes)
		save(watch, &list);
	else
		end_round(watch);
	td_lagging_list_done(&list);
}

static void on_read(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_jump_watch *watch = userdata;

	if (err->code != TD_OK) {
		end_round(watch);
		return;
	}
	watch->report = json_incref(object);
	td_inventory_start(&watch->inventory);
}

static void begin_round(void *userdata)
{
	struct td_jump_watch *watch = userdata;
	const struct td_kube_object *report = next_report(watch);
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_drainrequests, .name = watch->name};

	if (!report) {
		end_round(watch);
		return;
	}
	(void)td_strlcpy_utf8(watch->name, sizeof(watch->name), report->name);
	(void)td_kube_start(watch->context->kube, &request, on_read, watch);
}

struct td_jump_watch *td_jump_watch_new(const struct td_context *context)
{
	struct td_jump_watch *watch = td_alloc(sizeof(*watch));

	watch->context = context;
	watch->timer = td_timer_new(context->loop, begin_round, watch);
	watch->inventory =
		(struct td_inventory){.context = context, .done = on_inventory, .userdata = watch};
	return watch;
}

void td_jump_watch_enqueue(struct td_jump_watch *watch)
{
	const struct td_context *context = watch->context;
	const struct td_kube_object *report = watch->is_busy ? NULL : next_report(watch);
	int64_t age_ms;
	int64_t rank;

	if (!report)
		return;
	age_ms = td_loop_wall_ms(context->loop) - td_drainrequest_of(report)->finished_wall_ms;
	rank = td_pod_rank(context->pods, context->pod_name);
	watch->is_busy = true;
	td_timer_arm(watch->timer,
		     (rank + 1) * (age_ms < OLD_REPORT_MS ? INTERVAL_MS : LONG_INTERVAL_MS));
}
