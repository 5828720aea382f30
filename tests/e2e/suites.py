"""Which end-to-end scenarios run when. A new scenario runs at night, unless it is listed here or a mutation names it.

    make test         SMOKE, without sanitizers
    make e2e          SMOKE, PLUMBING, and each scenario that a mutation names
    make e2e-night    all others
"""

import pathlib
import re
from collections.abc import Iterable

MUTATION_LISTS = pathlib.Path(__file__).resolve().parents[1] / "mutate"

# One scenario for each mechanism.
SMOKE = (
    # The release's own pod. It takes longest, so it begins first.
    "rollout_by_one_field",
    "autopause_from_the_pause_to_the_resume", "commands_with_tls_and_a_password",
    # Each kind of TiCDC.
    "deleted_native", "deleted_classic", "deleted_undrainable", "managed_deleted", "deleted_over_mutual_tls",
    # The ways to stop.
    "rollout_native", "evicted_by_the_kubelet", "restart_of_the_ticdc_container", "grace_period_is_too_short",
    # Other pods.
    "two_of_five_at_once", "coordinator_and_follower_at_once", "drained_capture_stays_and_another_pod_is_deleted",
    # What fails.
    "process_cannot_reach_the_coordinator", "process_hangs", "sidecar_hangs",
    "settings_change_in_the_middle_of_a_drain",
    # People.
    "request_native", "dry_run", "requests_that_make_no_sense",
    # Kubernetes.
    "api_server_is_gone_in_the_middle", "rights_are_gone", "namespace_is_deleted")

# What the simulations in virtual time replace or leave out.
PLUMBING = (
    # The last release.
    "autopause_of_the_last_release_is_resumed_by_a_current_sidecar",
    "autopause_is_resumed_by_a_sidecar_of_the_last_release",
    "two_classic_pods_at_once_and_one_has_the_last_release",
    "sidecar_of_the_last_release_helps_a_current_sidecar", "current_sidecar_helps_a_sidecar_of_the_last_release",
    # TLS and passwords.
    "autopause_is_resumed_by_the_controller_with_tls_and_a_password", "plain_commands_with_tls_and_a_password",
    "autopause_is_resumed_by_the_last_sidecar_with_tls_and_a_password",
    "first_rollout_over_mutual_tls", "tables_leave_first_in_a_request_with_tls",
    "connections_rule_out_the_drain_with_tls",
    "rebalance_works_with_tls", "few_tables_with_tls_are_handed_off", "peers_freeze_classic",
    "certificate_comes_while_a_hook_waits", "dry_run_finds_expired_certificates", "login_fails_once_for_each_sidecar",
    "later_login_in_a_pause", "later_login_drains_a_classic_owner",
    # Names and ports.
    "tables_leave_first_when_the_name_of_their_pod_is_gone", "port_and_tls_name_come_from_the_pod",
    "host_network_without_a_port_holds_no_pod",
    # TiCDC's responses and metrics, through the real parsers.
    "hold_of_all_tables_causes_no_pause_and_no_alarm", "jump_is_marked_and_spared_by_the_automatic_pause",
    "guard_holds_a_request_until_the_changefeed_is_paused", "rows_at_risk_beside_an_unpaused_hang",
    "split_table_rules_out_the_drain", "storage_sink_rules_out_the_drain",
    "repair_outlasts_a_second_replay",
    "false_finish_zero_at_once", "false_finish_garbage", "false_finish_field_is_missing",
    "version_of_a_peer_decides_whether_a_pod_is_drained", "later_version_hands_its_tables_off_without_a_drain",
    # Files, signals and processes.
    "drain_limit_ends_a_hold", "off_switch_lets_a_pod_stop_at_once", "commands_go_on_after_ctrl_c",
    "account_is_gone_and_the_daemon_restarts", "sidecar_is_out_of_memory", "log_that_nobody_reads",
    "missing_hook_is_named",
    # The API server, and the drain API.
    "rows_at_risk_without_an_api_server", "no_help_while_the_api_server_starts", "drain_api")


def named_by_mutations() -> list[str]:
    """A scenario that fails anyway would seem to catch its mutation, so these run at each change, too."""
    lists = [path for path in sorted(MUTATION_LISTS.iterdir()) if path.is_file() and not path.suffix]
    # A name with a dot is a test of the charts.
    return [name for path in lists for name in re.findall(r"(?m)^scenario: (\w+)$", path.read_text(encoding="utf-8"))]


def at_each_change() -> list[str]:
    return list(dict.fromkeys([*SMOKE, *PLUMBING, *named_by_mutations()]))


def at_night(names: Iterable[str]) -> list[str]:
    everyday = at_each_change()
    return [name for name in names if name not in everyday]
