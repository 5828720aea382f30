"""A controller that cannot keep its status true says so: by its readiness, and by the alert's metric."""

import alarms
from harness import wait_for
from rollout import OPTIONAL, RIGHTS, condition
from scenarios_rollout import rollout_of


def wait_gauge(cluster, value):
    line = f"\nticdc_drain_protection_lost {value}\n"
    wait_for(f"the gauge is {value}", lambda: line in cluster.ask_sidecar("preflight", "/metrics"))


@alarms.expect("NotReady", "RolloutNotPossible")
def scenario_witness_is_ready_only_while_it_can_write_the_status():
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        cluster.wait_reason("Complete")
        cluster.set_rights({**RIGHTS, **OPTIONAL, "sidecartemplates/status": []})
        cluster.release(rollout="NewPods")
        wait_gauge(cluster, 1)
        wait_for("the controller is not Ready", lambda: not cluster.is_ready("preflight"))
        cluster.set_rights({**RIGHTS, **OPTIONAL})
        wait_for("the controller is Ready", lambda: cluster.is_ready("preflight"))
        template = cluster.template()
        assert template["status"]["observedGeneration"] == template["metadata"]["generation"], template
        wait_gauge(cluster, 0)


@alarms.expect(*alarms.FAILED_CHECK)
def scenario_witness_without_the_cluster_role_reports_lost_protection():
    """The system chart is gone. The release's own Roles remain."""
    with rollout_of(first={"rollout": "AllPods"}) as cluster:
        cluster.wait_reason("Complete")
        cluster.set_rights({**RIGHTS, "pods": ["get", "list", "watch"], "pods/eviction": []})
        cluster.release(rollout="NewPods")
        wait_gauge(cluster, 1)
        status = cluster.wait_reason("Refused")
        protected, why = condition(status, "NewPodsProtected")
        assert protected == "False" and "system chart" in why, status
