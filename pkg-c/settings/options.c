/* Defines every option: its flag, its default or environment variable, its bounds and its help
 * text. */
#include "settings/options.h"

#include "settings/config.h"

/* clang-format off */
#define TEXT(group, flag, member, traits, default_value, variable, help)                           \
	{                                                                                          \
		flag, offsetof(struct td_config, member), TD_OPTION_TEXT, TD_OPTIONS_##group,      \
			traits, default_value, 0, 0, variable, help                                \
	}
#define NUMBER(group, flag, member, traits, default_value, min, max, help)                         \
	{                                                                                          \
		flag, offsetof(struct td_config, member), TD_OPTION_NUMBER, TD_OPTIONS_##group,    \
			traits, default_value, min, max, NULL, help                                \
	}
#define LIMIT(group, flag, member, min, max, help)                                                 \
	{                                                                                          \
		flag, offsetof(struct td_config, member), TD_OPTION_LIMIT, TD_OPTIONS_##group, 0,  \
			"", min, max, NULL, help                                                   \
	}
#define SWITCH(group, flag, member, traits, help)                                                  \
	{                                                                                          \
		flag, offsetof(struct td_config, member), TD_OPTION_SWITCH, TD_OPTIONS_##group,    \
			traits, "false", 0, 0, NULL, help                                          \
	}
/* clang-format on */

const struct td_option td_options[] = {
	SWITCH(ROLE, "preflight", preflight, TD_OPTION_FIXED,
	       "run as the controller instead of a sidecar; in a rollout it drains and replaces "
	       "the TiCDC pods, one at a time, to give them the sidecar"),
	SWITCH(ROLE, "webhook", webhook, TD_OPTION_FIXED,
	       "run only as the webhook that adds the sidecar to new TiCDC pods; needed only if "
	       "Kubernetes is older than 1.36"),

	TEXT(ALL_ROLES, "pod-name", pod_name, TD_OPTION_REQUIRED | TD_OPTION_FIXED, "", "POD_NAME",
	     "name of the pod this sidecar runs in"),
	TEXT(ALL_ROLES, "pod-uid", pod_uid, TD_OPTION_REQUIRED | TD_OPTION_FIXED, "", "POD_UID",
	     "uid of the pod this sidecar runs in"),
	TEXT(ALL_ROLES, "service-account", service_account, TD_OPTION_REQUIRED | TD_OPTION_FIXED,
	     "/var/run/secrets/kubernetes.io/serviceaccount", NULL,
	     "folder with the service account's token, ca.crt and namespace"),
	TEXT(ALL_ROLES, "listen", listen, TD_OPTION_REQUIRED | TD_OPTION_FIXED,
	     "0.0.0.0:8320,[::]:8320", NULL,
	     "addresses of /healthz, /readyz and /metrics, and of the drain API"),
	TEXT(ALL_ROLES, "tls-cert", tls_cert, TD_OPTION_FIXED, "", NULL,
	     "certificate for --listen; if set, it uses TLS"),
	TEXT(ALL_ROLES, "tls-key", tls_key, TD_OPTION_FIXED, "", NULL,
	     "key of the certificate in --tls-cert"),
	TEXT(ALL_ROLES, "log-level", log_level, TD_OPTION_REQUIRED, "info", NULL,
	     "debug, info, warn or error"),

	TEXT(DAEMON, "settings", settings, TD_OPTION_FIXED, "", "TICDC_DRAIN_SETTINGS",
	     "YAML file with lines like \"log-level: debug\", which override these options; "
	     "changes of the file apply at once"),
	TEXT(DAEMON, "cluster", cluster, TD_OPTION_REQUIRED, "ticdc", NULL,
	     "name of the TiCDC cluster; its Lease is ticdc-drain-<cluster>"),
	TEXT(DAEMON, "pod-selector", pod_selector, TD_OPTION_REQUIRED | TD_OPTION_CONNECTION,
	     "app.kubernetes.io/component=ticdc", NULL,
	     "label selector of the cluster's TiCDC pods"),
	TEXT(DAEMON, "ticdc-address", ticdc_address, TD_OPTION_CONNECTION | TD_OPTION_NULL_RESETS,
	     "", NULL,
	     "host:port of this pod's capture (default, also for null in the settings file: "
	     "127.0.0.1, with port 8300 or the pod's container port \"ticdc\")"),
	TEXT(DAEMON, "ticdc-server-name", ticdc_server_name, TD_OPTION_CONNECTION, "", NULL,
	     "host:port whose host must match TiCDC's certificate (default: --ticdc-address is "
	     "tried first, then the pod's DNS name)"),
	TEXT(DAEMON, "ticdc-ca", ticdc_ca, TD_OPTION_FIXED, "", NULL,
	     "CA file for TiCDC; if set, the sidecar connects over TLS"),
	TEXT(DAEMON, "ticdc-cert", ticdc_cert, TD_OPTION_FIXED, "", NULL,
	     "client certificate for TiCDC"),
	TEXT(DAEMON, "ticdc-key", ticdc_key, TD_OPTION_FIXED, "", NULL,
	     "key of the client certificate for TiCDC"),
	TEXT(DAEMON, "ticdc-user", ticdc_user, TD_OPTION_CONNECTION, "", NULL,
	     "user for TiCDC's basic authentication"),
	TEXT(DAEMON, "ticdc-user-file", ticdc_user_file, TD_OPTION_FIXED, "", NULL,
	     "file with the user for TiCDC, instead of --ticdc-user"),
	TEXT(DAEMON, "ticdc-password-file", ticdc_password_file, TD_OPTION_FIXED, "", NULL,
	     "file with the password for TiCDC's basic authentication"),
	SWITCH(DAEMON, "drain-api", drain_api, TD_OPTION_FIXED,
	       "serve PUT and GET /api/v2/captures/{capture_id}/drain at --listen; needs "
	       "--tls-cert unless --listen is a loopback address"),
	TEXT(DAEMON, "on-timeout", on_timeout, TD_OPTION_REQUIRED, "Release", NULL,
	     "what to do if a drain times out or meets a stall: Release lets the pod stop, Hold "
	     "keeps it until its grace period ends"),
	NUMBER(DAEMON, "shutdown-reserve-seconds", shutdown_reserve_seconds, 0, "30", 0, 3600,
	       "seconds of the grace period that are reserved for TiCDC's own shutdown (at most a "
	       "quarter of that period)"),
	LIMIT(DAEMON, "max-drain-seconds", max_drain_seconds, 0, 604800,
	      "longest time that a terminating pod is kept, also with --on-timeout=Hold; 0 lets it "
	      "stop at once, and DrainRequests and rollouts still drain"),
	LIMIT(DAEMON, "pause-lagging-seconds", pause_lagging_seconds, 0, 604800,
	      "before a pod of TiCDC's new architecture stops, pause each changefeed whose sink "
	      "lags by more than this, or does not catch up within 30 s, and resume it after the "
	      "restart; DrainRequests wait for such a sink; at least 10, and 0 switches this "
	      "off; 30 if it is not set or higher"),
	LIMIT(DAEMON, "max-batch-size", max_batch_size, 0, TD_OPTION_BATCH_SIZE_MAX,
	      "most tables that the sidecar moves at a time, 100 if not set; 0 switches batches "
	      "off, and tables that TiCDC will not move still go ten at a time"),
	NUMBER(DAEMON, "replication-wait-seconds", replication_wait_seconds, 0, "300", 0, 300,
	       "longest time that a new pod waits for the changefeeds to catch up before it "
	       "becomes Ready; 0 means no wait"),

	TEXT(SIDECAR, "pod-ip", pod_ip, TD_OPTION_FIXED, "", "POD_IP",
	     "IP address of this pod; needed only if no network interface in the pod has it"),
	NUMBER(SIDECAR, "gate-port", gate_port, TD_OPTION_FIXED, "8321", 1, 65535,
	       "loopback port that the preStop hooks call; give the same port to the sidecar's own "
	       "hook, \"ticdc-drain-sidecar wait PORT\""),
	NUMBER(SIDECAR, "grace-seconds", grace_seconds, 0, "600", 1, 604800,
	       "terminationGracePeriodSeconds of this pod, used if the pod cannot be read"),
	NUMBER(SIDECAR, "node-shutdown-seconds", node_shutdown_seconds, 0, "0", 0, 604800,
	       "seconds that the kubelet gives this pod in a node shutdown (shutdownGracePeriod); "
	       "0 means its whole grace period"),
};

const size_t td_option_count = sizeof(td_options) / sizeof(td_options[0]);
