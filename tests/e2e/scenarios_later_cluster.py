"""A second cluster of TiDB Operator comes into the namespace, with TLS that the release does not have."""

from claims import cluster_of
from harness import PATIENCE_S, wait_for
from rollout import STATEFULSETS, Rollout, condition
from scenarios_discovery import OPERATOR
from scenarios_rollout import is_complete, own_drains


class TwoClusters(Rollout):
    """The cluster "basic" has its sidecars from the start."""

    def __init__(self, family, **options):
        super().__init__(family, first={"rollout": "AllPods"}, changefeeds=6, tables=30, **options)

    def _create_maker(self, app):
        self._create_statefulset("ticdc", "basic", self.count, {"containers": [self._parts()[0]]})

    def _create_statefulset(self, name, cluster, replicas, pod):
        labels = {"app": "ticdc", **OPERATOR, "app.kubernetes.io/instance": cluster}
        template = {"metadata": {"labels": labels}, "spec": pod}
        self.kube("POST", STATEFULSETS, {"metadata": {"name": name}, "spec": {
            "replicas": replicas, "selector": {"matchLabels": labels}, "template": template}})

    def add_later_cluster(self):
        """Returns its pod. Its TiCDC keeps crashing, so a rollout could evict the pod without a drain."""
        mounts = [{"name": "tls", "mountPath": "/var/lib/ticdc-tls"}]
        self._create_statefulset("later", "later", 1, {
            "containers": [{"name": "ticdc", "command": ["false"], "volumeMounts": mounts}],
            "volumes": [{"name": "tls", "secret": {"secretName": "later-tls"}}]})
        return wait_for("the later cluster has its pod", lambda: self.pod("later-0"))

    def scale(self, replicas):
        statefulset = self.kube("GET", f"{STATEFULSETS}/ticdc")
        statefulset["spec"]["replicas"] = replicas
        self.kube("PUT", f"{STATEFULSETS}/ticdc", statefulset)
        wait_for(f"there are {replicas} pods", lambda: sum(map(bool, self.uids().values())) == replicas,
                 PATIENCE_S + self.grace)

    def status_about_both(self):
        status = self.template()["status"]
        return status if "several TiCDC clusters" in status["message"] else None

    def is_injection_off(self):
        return bool(self.template()["status"].get("sidecarRefusedGeneration"))


def scenario_later_cluster_with_other_tls_is_named_and_left_alone():
    with cluster_of("N1", kind=TwoClusters, early_allowed=True) as cluster:
        is_complete(cluster)
        later = cluster.add_later_cluster()
        assert len(later["spec"]["containers"]) == 1 and not later["metadata"].get("annotations"), later

        status = cluster.wait_reason("Refused")
        assert "limits this release to basic" in status["message"], status
        assert status["message"].endswith("instance=later,cluster=later,ticdc.tls.secretName=later-tls'"), status
        assert condition(status, "NewPodsProtected")[0] == "False", status
        assert not cluster.is_injection_off()

        cluster.scale(0)
        wait_for("the controller sees only pods with TLS", cluster.is_injection_off)
        cluster.scale(1)
        # The mark spares pods without TLS only while the status asks for the Secret, so both must go at once.
        status = wait_for("the controller sees both clusters again", cluster.status_about_both)
        assert not status.get("sidecarRefusedGeneration"), status
        cluster.scale(2)
        assert cluster.with_sidecar() == cluster.pods
        assert cluster.pod("later-0")["metadata"]["uid"] == later["metadata"]["uid"]
        assert not own_drains(cluster)
