/* A namespace with TiCDC pods, in which the real controller runs on virtual time (tests/virtual).
 *
 * The world keeps the truth in these structs, and shows a part of it in API objects, with delays.
 * Only process.c and ticdc_client.c include headers of the controller's layers. The judge reads the
 * truth and the objects, and shares no code with the controller.
 *
 * Simulated, not real: the sidecars and the controller's remote drain (requests.c), and the webhook
 * (admission.c). Left out: partitions of StatefulSets, a second release, sidecars that were merged
 * into a pod template, the managed and undrainable families, and clocks that differ. */
#ifndef TD_CONTROLLER_SIM_WORLD_H
#define TD_CONTROLLER_SIM_WORLD_H

#include "../virtual/apiserver.h"
#include "../virtual/sim.h"

#define NEVER INT64_MAX
#define SECONDS(n) ((int64_t)(n)*1000)
#define TICK_MS 500

#define RELEASE "drain"
#define SELECTOR "app.kubernetes.io/component=ticdc"
#define BYSTANDER "tikv" /* a StatefulSet that is not TiCDC's */
#define SIDECAR_GRACE_S 600

#define OWNERS_MAX 2
#define PODS_MAX 24
#define CAPTURES_MAX 32
#define REQUESTS_MAX 96
#define PROCESSES_MAX 32
#define NAME_SIZE 96

/* ---- what a seed decides for a whole life ---- */

struct traits {
	bool is_classic;
	bool has_foreign_capture; /* TiCDC also runs in another namespace */
	bool has_budget;	  /* maxUnavailable: 1 */
	bool has_exact_quota;	  /* a new pod fits only when the old pod is gone */
	bool has_scoped_quota;
	bool has_own_hooks;	   /* a pod without a sidecar drains itself for up to 30 s */
	bool has_silent_writers;   /* a DrainRequest stays Drained when TiCDC restarts */
	bool has_old_crd;	   /* it prunes new fields of the status */
	bool has_job;		   /* with TiCDC's labels and container name */
	bool has_stuck_changefeed; /* from the beginning, which is no reason to wait */
	bool refuses_image_updates;
	bool cuts_grace_periods;
	bool has_staged_ticdc; /* the pod template has another TiCDC image than the first pods */
	bool only_first_owner; /* spec.rolloutOnly */
	int min_ready_s;
};

/* ---- faults.c ---- */

enum fault {
	FAULT_POD_DELETED,
	FAULT_POD_EVICTED,
	FAULT_SCALED,
	FAULT_MANUAL_DRAIN,
	FAULT_TICDC_RESTARTS,
	FAULT_TICDC_RESIGNS,
	FAULT_MOVES_STUCK,
	FAULT_CHANGEFEED_STALLS, /* with the next eviction */
	FAULT_NODE_DIES,
	FAULT_NO_ROOM,
	FAULT_PAUSED,
	FAULT_BUDGET_BLOCKS,
	FAULT_QUOTA_CUT,
	FAULT_WEBHOOK_AWAY,
	FAULT_SIDECAR_REFUSED,
	FAULT_SIDECAR_STRIPPED, /* from real pods, not from dry runs */
	FAULT_PODS_REFUSED,
	FAULT_OTHER_WEBHOOK_FAILS,
	FAULT_NEW_IMAGE,
	FAULT_NEW_TEXT,
	FAULT_BROKEN_IMAGE, /* and a rollback */
	FAULT_BROKEN_TEXT,
	FAULT_IMAGE_SET_BACK, /* by another client, in each pod, again and again */
	FAULT_NEW_MODE,
	FAULT_TEMPLATE_DELETED,
	FAULT_LOSSY_NETWORK,
	FAULT_STALE_WATCH,
	FAULT_API_RESTARTS,
	FAULT_CONTROLLER_CUT_OFF,
	FAULT_CONTROLLER_FREEZES,
	FAULT_CONTROLLER_DIES,
	FAULT_COUNT
};

/* The moments at which a fault can strike. Most faults matter only during a step of the rollout. */
enum moment {
	MOMENT_ANY,
	MOMENT_DRAIN_BEGUN,
	MOMENT_DRAINED,
	MOMENT_EVICTION_CHECKED,
	MOMENT_EVICTED,
	MOMENT_ALL_PODS_NEW,
	MOMENT_COUNT
};

extern const char *const fault_names[FAULT_COUNT];

void faults_draw(void);
void faults_notice(enum moment moment, const char *pod_name);
void faults_step(void);
bool faults_are_over(void);
bool faults_were_only_api_restarts(void);
bool has_fault(enum fault fault);

/* ---- release.c: the SidecarTemplate ---- */

enum mode { MODE_LOOK, MODE_NEW_PODS, MODE_ALL_PODS, MODE_REMOVE, MODE_COUNT };

/* The two hashes of madeWith. */
struct version {
	int text, image;
};

#define NO_SIDECAR 0	/* as text */
#define LEGACY_TEXT 1	/* of release 0.2.0, which has one hash */
#define FIRST_VERSION 2 /* as text and as image */
#define FOREIGN_IMAGE 98
#define BROKEN 99 /* as text or as image: the sidecar crashes in TiCDC's pods */

/* The SidecarTemplate as the webhook knows it, a moment later. */
struct webhook_cache {
	const json_t *template;
	bool injects_dry_runs, injects_real_pods;
};

struct release {
	enum mode mode;
	struct version version;
	int64_t changed_ms;
	const json_t *template; /* NULL: it is deleted */
	struct webhook_cache webhook_cache;
};

extern const char *const mode_names[MODE_COUNT];

/* Like helm upgrade: writes the SidecarTemplate, and replaces the controller if the version is
 * new. */
void release_apply(enum mode mode, struct version version);
void release_template_changed(const json_t *template);
json_t *release_template_new(enum mode mode, struct version version);
json_t *made_with_new(struct version version);
bool mode_injects(enum mode mode);
bool mode_replaces(enum mode mode);

/* ---- ticdc.c ---- */

enum liveness { LIVENESS_ALIVE, LIVENESS_DRAINING, LIVENESS_STOPPING };

/* A TiCDC process. It stays registered for a while after its death. */
struct capture {
	bool exists, runs, is_registered;
	int number;
	char id[24], address[24];
	enum liveness liveness;
	int tables;
	int64_t join_ms, expiry_ms;
};

#define CHANGEFEEDS 2

struct ticdc {
	struct capture captures[CAPTURES_MAX];
	struct capture *coordinator, *slot; /* NULL: there is none */
	int64_t election_ms, balance_ms;
	int unplaced_tables, started_count;
	int64_t checkpoint_ms[CHANGEFEEDS];
	int64_t stalled_since_ms; /* of the first changefeed, by FAULT_CHANGEFEED_STALLS */
};

enum urgency {
	WAITS_FOR_SLOT,
	TAKES_IDLE_SLOT, /* a terminating pod's sidecar takes the slot from a capture that is empty */
};

struct capture *ticdc_start(const char *ip);
void ticdc_stop(struct capture *capture, bool is_graceful);
void ticdc_resign(void);
void ticdc_drain(struct capture *capture, enum urgency urgency);
void ticdc_step(void);
bool ticdc_has_destination(const struct capture *from);
bool capture_is_drained(const struct capture *capture);

/* ---- pods.c: owners and kubelets ---- */

enum owner_kind { OWNER_STATEFULSET, OWNER_DEPLOYMENT, OWNER_GROUP, OWNER_KIND_COUNT };

struct owner {
	enum owner_kind kind;
	const char *name;
	int replicas;
	bool is_ordered; /* it creates no pod behind a pod that is not Ready */
	bool opts_out;
	int64_t next_try_ms;
};

/* What a kubelet reports. */
struct pod_status {
	bool is_unschedulable, has_started, is_ready, are_containers_ready, ticdc_runs, sidecar_runs;
	int ticdc_restarts, sidecar_restarts;
};

struct pod {
	bool exists;
	char name[NAME_SIZE], uid[40], ip[16];
	struct owner *owner;
	int ordinal;
	struct version version;
	bool has_first_ticdc;
	bool was_examined;	 /* a dry-run DrainRequest about it has ended */
	struct capture *capture; /* NULL: TiCDC does not run */
	struct pod_status status, reported;
	int64_t created_ms, ready_since_ms;
	int64_t ticdc_start_ms, sidecar_start_ms, node_died_ms, deleted_ms, gone_ms;
	int64_t nowhere_since_ms;
};

#define FOR_EACH_POD(each)                                                                                                  \
	for (struct pod *each = world.pods; each < world.pods + world.pod_count; each++)                                    \
		if (each->exists)

void pods_create_first(struct owner *owner, struct version version);
void pods_step(void);
struct pod *pod_named(const char *name);
void pod_delete(struct pod *pod);
void pod_remove(struct pod *pod);
void pod_crash_ticdc(struct pod *pod, int64_t down_ms);
void pod_lose_node(struct pod *pod);
void pod_set_image(struct pod *pod, int image);
bool pod_is_terminating(const struct pod *pod);
bool pod_has_sidecar(const struct pod *pod);
bool pod_is_broken(const struct pod *pod);
int wanted_pod_count(void);

/* ---- objects.c: the same as API objects ---- */

json_t *pod_object_new(const struct pod *pod);
void publish_pod_status(const struct pod *pod);
/* metadata.managedFields, which say that this client was the last to set the sidecar's image. */
json_t *image_manager_new(const char *manager);
void publish_image(const struct pod *pod, int image);
void publish_owner(const struct owner *owner);
void publish_cluster(void);
void publish_quota(void);
void publish_bystanders(void);

/* ---- admission.c: RBAC, admission and evictions ---- */

#define TICDC_MILLICPU 1000
#define SIDECAR_MILLICPU 10

json_t *admission_intercept(const struct api_request *request);
/* Takes the pod, and returns it with the template's sidecar. */
json_t *admission_inject(json_t *pod, const json_t *template, bool is_dry_run);
/* Takes the pod. Returns it as it is admitted, or a Status. */
json_t *admission_admit(json_t *pod, bool is_dry_run);
bool admission_refuses_successor(const struct pod *pod);
bool budget_allows_eviction(const struct pod *pod);
bool is_marked_refused(const json_t *template);
int quota_used_millicpu(void);
int quota_hard_millicpu(void); /* 0: there is no quota */
bool quota_hides_admission(void);

/* ---- requests.c: the sidecars and the remote drain, which serve DrainRequests ---- */

enum progress { PROGRESS_NONE, PROGRESS_PENDING, PROGRESS_DRAINING, PROGRESS_DRAINED };

struct request {
	bool exists, is_dry_run, is_over;
	char name[NAME_SIZE], pod_name[NAME_SIZE];
	char pod_uid[40];   /* "": no pod has taken it up */
	int capture_number; /* 0: not identified yet */
	enum progress progress;
	int64_t deadline_ms, next_write_ms, expiry_ms, ttl_ms, troubled_since_ms;
};

void requests_changed(const json_t *before, const json_t *after);
void requests_step(void);
/* True if an open DrainRequest says Drained of the process that runs in the pod. */
bool requests_report_drained(const struct pod *pod);

/* ---- process.c: the real controller ---- */

struct process {
	bool runs;
	struct version version;
	int64_t frozen_until_ms;
	struct td_loop *loop;
	struct parts *parts;
};

void process_start(void);
void process_kill(struct process *process);
void process_freeze(struct process *process, int64_t until_ms);
struct process *process_newest(void); /* of those that run; NULL: none does */
bool process_has_all_watches(const struct process *process);
bool process_reports_protection_lost(const struct process *process);

/* ---- ticdc_client.c ---- */

struct td_ticdc_client *ticdc_client_new(struct td_loop *loop);

/* ---- person.c ---- */

void person_step(void);

/* ---- the whole ---- */

struct world {
	struct traits traits;
	struct release release;
	struct ticdc ticdc;
	struct owner owners[OWNERS_MAX];
	int owner_count;
	struct pod pods[PODS_MAX];
	int pod_count; /* slots that were ever used */
	int pod_serial;
	int images_set_back;
	struct request requests[REQUESTS_MAX];
	int request_count;
	struct process processes[PROCESSES_MAX];
	int process_count;
	struct api_link link; /* of all controllers */
	int64_t api_starting_until_ms;
};

extern struct world world;

/* The text at a dotted path, or "". */
const char *text_at(const json_t *object, const char *path);
json_t *node_at(const json_t *object, const char *path);
json_t *item_with(const json_t *list, const char *key, const char *value);
const char *annotation_of(const json_t *object, const char *key);
bool is_equal(const char *a, const char *b);
json_t *date_new(int64_t at_ms);

#endif
