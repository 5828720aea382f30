"""The alerts, the dashboard and the table in docs/reference/metrics.md against what a sidecar prints at /metrics; and promtool's own checks."""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

from rendering import ROOT, must, parse, read, render, run, template, values

sys.path.append(os.path.join(ROOT, "tests", "e2e"))
from ports import reserve_port  # noqa: E402

SIDECAR = ""  # from the command line
ALERTS, DASHBOARD = (("charts", "ticdc-drain", "monitoring", name) for name in ("alerts.yaml", "dashboard.json"))


def metrics(*options, **environment):
    """What a sidecar prints that reaches nobody."""
    with tempfile.TemporaryDirectory() as account, contextlib.ExitStack() as stack:
        port, gate, nobody = (reserve_port(stack) for _ in range(3))
        for name in ("token", "namespace", "ca.crt"):
            with open(os.path.join(account, name), "w", encoding="ascii") as out:
                out.write("x")
        with subprocess.Popen([os.path.abspath(SIDECAR), f"--service-account={account}", "--pod-name=x", "--pod-uid=x",
                               f"--listen=127.0.0.1:{port}", f"--gate-port={gate}", *options], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              env={"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(nobody), **environment}) as sidecar:
            try:
                for _ in range(100):
                    try:
                        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=5) as answer:
                            return answer.read().decode()
                    except urllib.error.URLError:
                        time.sleep(0.1)
                raise AssertionError("no answer at /metrics")
            finally:
                sidecar.send_signal(signal.SIGTERM)


def promtool(**content):
    """Has promtool run tests: the content of such a file."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump(content, file)
        file.flush()
        must("promtool", "test", "rules", file.name)


@contextlib.contextmanager
def alerts_for_cluster_label(label):
    """The path of the alerts, changed as their first lines say."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write(read(*ALERTS).replace("(cluster,", f"({label},"))
        file.flush()
        yield file.name


def names(text):
    return set(re.findall(r"ticdc_drain_[a-z_]+", text))


class Monitoring(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.metrics = metrics()

    def test_every_metric_is_there_and_used_and_documented(self):
        controller = metrics("--preflight", TICDC_DRAIN_TEMPLATE="ticdc-drain/a.b")
        printed = set(re.findall(r"^# TYPE (\S+)", self.metrics + controller, re.M))
        self.assertEqual(printed, names(read(*ALERTS) + read(*DASHBOARD)))
        self.assertEqual(printed, names(read("docs", "reference", "metrics.md")))
        for text in (self.metrics, controller):
            done = run("promtool", "check", "metrics", text=text)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_alerts_know_the_words(self):
        """A label's value that nobody writes would leave an alert silent, or never let it be."""
        self.assertEqual(set(re.findall(r'[a-z]+!?="\w+"', read(*ALERTS))), {'state="Drained"', 'phase="Undrained"', 'reason!="NoOtherCapture"',
                                                                               'reason="NoOtherCapture"', 'container="ticdc"',
                                                                               'alertname="TicdcChangefeedStopped"',
                                                                               'alertname="TicdcCheckpointStandsStill"'})
        for state in "Drained", *re.search(r'state=~\\"([\w|]+)', read(*DASHBOARD))[1].split("|"):
            self.assertIn(f'state="{state}"', self.metrics)
        self.assertIn('{TD_PHASE_UNDRAINED, "NoOtherCapture"}', read("pkg-c", "messages", "drain_status.c"))

    def test_alerts_know_the_container(self):
        """TiCDC's may have another name, and an alert about a container that is nowhere is silent."""
        objects = parse(template(*values("prometheusRule.enabled=true", "ticdc.containerName=capture")).stdout)
        rule, = (item for item in objects if item["kind"] == "PrometheusRule")
        asked = " ".join(rule["expr"] for rule in rule["spec"]["groups"][0]["rules"])
        self.assertEqual((asked.count('="capture"'), asked.count('"capture|ticdc-drain"'), asked.count('"ticdc"')), (4, 2, 0))

    def test_chart_has_both(self):
        self.assertEqual(set(render()), {"ConfigMap", "Deployment", "Role", "RoleBinding", "Secret", "ServiceAccount", "SidecarTemplate"})
        objects = parse(template(*values("prometheusRule.enabled=true", "prometheusRule.labels.release=p", "dashboard.enabled=true")).stdout)
        rule, = (item for item in objects if item["kind"] == "PrometheusRule")
        self.assertEqual((rule["spec"], rule["metadata"]["labels"]["release"]), (parse(read(*ALERTS))[0], "p"))
        dashboard, = (item for item in objects if item["metadata"]["labels"].get("grafana_dashboard") == "1")
        self.assertEqual(json.loads(dashboard["data"]["ticdc-drain.json"]), json.loads(read(*DASHBOARD)))


CONTROLLER, NEXT_CONTROLLER = (f'ticdc_drain_protection_lost{{namespace="db", pod="{pod}", node="{pod}"}}' for pod in "ab")
READY = 'ticdc_drain_ready{namespace="db", pod="ticdc-0"}'
TICDC = 'kube_pod_container_status_running{namespace="db", pod="ticdc-0", container="ticdc"}'
DRAINED, NO_OTHER_CAPTURE = (f'ticdc_drain_last_stop_timestamp_seconds{{namespace="db", pod="ticdc-0", {labels}}}' for labels in (
    'phase="Drained", reason="ProvenEmpty"', 'phase="Undrained", reason="NoOtherCapture"'))
# A sample for each minute. The work begins at minute 10.
PLANNED_WORK = {
    "an installation": {TICDC: "1x90", CONTROLLER: "_x10 0+0x80", READY: "_x20 0 1x70"},
    "an upgrade": {TICDC: "1x90", CONTROLLER: "0+0x10 stale", NEXT_CONTROLLER: "_x14 0+0x80", READY: "1x15 stale 1x75"},
    "a rolling restart": {CONTROLLER: "0+0x90", READY: "1x10 stale 0 1x80", DRAINED: "_x12 630x80"},
    "all pods stop, and return at once": {
        CONTROLLER: "0+0x90", READY: "1x10 stale 1x80", NO_OTHER_CAPTURE: "_x10 590 stale 590x80"},
    "all pods stop, and return later": {
        CONTROLLER: "0+0x90", READY: "1x10 stale _x20 1x60", NO_OTHER_CAPTURE: "_x10 590 stale _x20 590x60"},
    "the namespace is deleted": {
        TICDC: "1x11 stale", CONTROLLER: "0+0x9 stale", READY: "1x11 stale", NO_OTHER_CAPTURE: "_x11 650 stale"},
}


class Alerts(unittest.TestCase):
    TESTS = "tests", "charts", "alerts.yaml"

    def test_alerts(self):
        must("promtool", "check", "rules", os.path.join(ROOT, *ALERTS))
        must("promtool", "test", "rules", os.path.join(ROOT, *self.TESTS))

    def test_two_clusters_have_two_alerts(self):
        """The same tests, where one Prometheus has the series of two Kubernetes clusters with pods of the same names."""
        content, = parse(read(*self.TESTS))
        for test in content["tests"]:
            test["input_series"] = [{"series": item["series"].replace("{", f'{{k8s="{cluster}", '), "values": item["values"]}
                                    for item in test["input_series"] for cluster in ("eu", "us")]
            for asked in test["alert_rule_test"]:
                asked["exp_alerts"] = [{"exp_labels": {**alert["exp_labels"], "k8s": cluster}, "exp_annotations": {
                    **alert["exp_annotations"], "summary": alert["exp_annotations"]["summary"].replace("namespace=", f"k8s={cluster} namespace=")}}
                    for alert in asked.get("exp_alerts", []) for cluster in ("eu", "us")]
        with alerts_for_cluster_label("k8s, cluster") as rules:
            promtool(rule_files=[rules], tests=content["tests"])

    def test_planned_work_raises_no_alert(self):
        never = {"expr": 'count_over_time(ALERTS{alertstate="firing"}[2h])', "eval_time": "90m"}
        promtool(rule_files=[os.path.join(ROOT, *ALERTS)], tests=[
            {"name": name, "interval": "1m", "promql_expr_test": [never],
             "input_series": [{"series": series, "values": values} for series, values in inputs.items()]}
            for name, inputs in PLANNED_WORK.items()])

    def test_runbook_urls(self):
        for url in "https://example.com/v1/docs", "https://example.com/v1/docs/":
            objects = parse(template(*values("prometheusRule.enabled=true", f"prometheusRule.docsUrl={url}")).stdout)
            rule, = (item for item in objects if item["kind"] == "PrometheusRule")
            for alert in (alert for alert in rule["spec"]["groups"][0]["rules"] if "alert" in alert):
                annotations = alert["annotations"]
                self.assertEqual(annotations["runbook_url"], f"https://example.com/v1/{annotations['runbook']}")
        for url in "example.com/docs", "https://example.com/{{x}}", "https://example.com/docs#top", "https://a b":
            refused = template(f"--set-literal=prometheusRule.docsUrl={url}")
            self.assertIn("docsUrl", refused.stderr)

    def test_scrape_jobs_choose_sidecars_and_controllers(self):
        config, = parse(read("charts", "ticdc-drain", "monitoring", "scrape.yaml"))
        pods = [{"targets": [f"127.0.0.1:{number + 1}"], "labels": {
            "__meta_kubernetes_namespace": "db", "__meta_kubernetes_pod_name": pod,
            "__meta_kubernetes_pod_container_name": container, "__meta_kubernetes_pod_container_port_name": port,
            "__meta_kubernetes_pod_label_app_kubernetes_io_component": component,
            "__meta_kubernetes_pod_label_app_kubernetes_io_instance": "a"}}
            for number, (pod, container, port, component) in enumerate([
                ("ticdc-0", "ticdc-drain", "drain", "ticdc"), ("ticdc-0", "ticdc", "ticdc", "ticdc"),
                ("controller", "ticdc-drain", "drain", "preflight"), ("other", "other", "drain", "preflight")])]
        for job in config["scrape_configs"]:
            self.assertEqual(job.pop("kubernetes_sd_configs"), [{"role": "pod"}])
            job["static_configs"] = pods
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            json.dump(config, file)
            file.flush()
            targets = [target["labels"] for job in config["scrape_configs"] for target in json.loads(
                must("promtool", "check", "service-discovery", "--timeout=1s", file.name, job["job_name"]))]
        self.assertEqual([(labels["job"], labels["namespace"], labels["pod"]) for labels in targets if labels],
                         [("ticdc-drain", "db", "ticdc-0"), ("a-preflight", "db", "controller")])


# What Prometheus scrapes from each of the pods ticdc-0 and ticdc-1.
SIDECAR_SERIES = """
ticdc_drain_pods_stopped{phase="Drained", reason="ProvenEmpty"} 5
ticdc_drain_last_stop_timestamp_seconds{phase="Drained", reason="ProvenEmpty"} 60
ticdc_drain_longest_seconds{phase="Drained", reason="ProvenEmpty"} 7
ticdc_drain_build_info{version="v1"} 1
ticdc_drain_ready{} 1
ticdc_drain_stopping{phase="Draining", report="a", stopping_pod="ticdc-2"} 1
ticdc_drain_stopping{phase="Undrained", report="b", stopping_pod="ticdc-2"} 1
ticdc_drain_stopping{phase="Drained", report="c", stopping_pod="ticdc-3"} 1
ticdc_drain_stopping{phase="Drained", report="d", stopping_pod="ticdc-3"} 1
ticdc_drain_stopping{phase="Undrained", report="e", stopping_pod="ticdc-4"} 1
ticdc_drain_stopping{phase="HandedOff", report="f", stopping_pod="ticdc-5"} 1
ticdc_drain_stopping{phase="PlainStop", report="g", stopping_pod="ticdc-6"} 1
ticdc_drain_tables_left{} 8
ticdc_drain_changefeeds_left{} 9
ticdc_drain_changefeeds_paused{} 6
ticdc_drain_switched_off{} 1
"""
# TiCDC has a label "namespace", too, which Prometheus renames without honorLabels. With keyspaces it is called keyspace_name.
TICDC_SERIES = """
ticdc_dispatchermanager_table_dispatcher_count{changefeed="a", event_type="eventDispatcher", exported_namespace="default"} 10
ticdc_dispatchermanager_table_event_dispatcher_count{changefeed="b", event_type="eventDispatcher", keyspace_name="default"} 20
ticdc_changefeed_maintainer_counter{changefeed="a", exported_namespace="default"} 1
ticdc_changefeed_maintainer_counter{changefeed="b", keyspace_name="default"} 1
ticdc_owner_checkpoint_ts_lag{changefeed="a", exported_namespace="default"} 3
ticdc_owner_checkpoint_ts_lag{changefeed="a", exported_namespace="other"} 4
"""
SCRAPES = [(SIDECAR_SERIES, 'container="ticdc-drain", endpoint="drain", job="db/ticdc-drain"'),
           (TICDC_SERIES, 'container="ticdc", endpoint="ticdc", job="ticdc", service="ticdc"')]

# The rows that one Kubernetes cluster has in each query of each panel, and those that it has where nothing scrapes TiCDC.
PODS = 'pod="ticdc-0"', 'pod="ticdc-1"'
PANELS = {
    "How pods stopped in the last 7 days": [({'phase="Drained", reason="ProvenEmpty"': value},) * 2 for value in (5, 60000, 7)],
    "Sidecars": [({f'{pod}, version="v1"': 1 for pod in PODS},) * 2],
    "Pods that stop": [({'stopping_pod="ticdc-2"': 1, 'stopping_pod="ticdc-3"': 2, 'stopping_pod="ticdc-4"': 3,
                         'stopping_pod="ticdc-5"': 5, 'stopping_pod="ticdc-6"': 6},) * 2],
    "Tables of each pod": [({pod: 10 + 20 for pod in PODS}, {pod: 8 for pod in PODS})],
    "Changefeeds of each pod": [({pod: 1 + 1 for pod in PODS}, {pod: 9 for pod in PODS})],
    "The lag of changefeeds": [({'changefeed="a", exported_namespace="default"': 3, 'changefeed="a", exported_namespace="other"': 4}, {})],
    "Open pauses": [({"": 6},) * 2],
    "The off switch": [({"": 1},) * 2],
}


class Dashboard(unittest.TestCase):
    """One Prometheus may look after several Kubernetes clusters. The label that tells them apart can have any name, all others may be equal."""
    CLUSTERS = {'k8s="eu", namespace="db"': SCRAPES, 'k8s="us", namespace="db"': SCRAPES, 'k8s="without-ticdc", namespace="db"': SCRAPES[:1]}

    def test_each_cluster_has_its_rows(self):
        series = []
        for cluster, scrapes in self.CLUSTERS.items():
            for pod in PODS:
                for text, target in scrapes:
                    labels = f'{cluster}, {pod}, {target}, instance="{len(series)}"'
                    series += [{"series": f"{name}{{{', '.join(filter(None, (labels, own)))}}}", "values": value}
                               for name, own, value in re.findall(r"(\w+){(.*)} (\d+)", text)]
        panels = json.loads(read(*DASHBOARD))["panels"]
        self.assertEqual({panel["title"]: len(panel["targets"]) for panel in panels}, {title: len(queries) for title, queries in PANELS.items()})
        asked = []
        for panel in panels:
            for target, rows in zip(panel["targets"], PANELS[panel["title"]]):
                samples = [{"labels": f"{{{cluster}, {labels}}}", "value": value}
                           for cluster, scrapes in self.CLUSTERS.items() for labels, value in rows[len(scrapes) == 1].items()]
                asked.append({"expr": target["expr"].replace("$namespace", "db"), "eval_time": "0m", "exp_samples": samples})
        promtool(tests=[{"input_series": series, "promql_expr_test": asked}])

    def test_a_stuck_drain_differs_from_those_that_wait_behind_it(self):
        states = {"stuck": "Moving", "queued": "Asking", "coordinator": "MovingOwnership", "requested": "Asking"}
        shown = {"stuck": "Draining", "queued": "Waiting", "coordinator": "Waiting"}
        series = [{"series": f'ticdc_drain_state{{namespace="db", pod="{pod}", state="{state}"}}', "values": str(int(state == own))}
                  for pod, own in states.items() for state in set(states.values())]
        series += [{"series": f'ticdc_drain_stopping{{namespace="db", pod="{pod}", phase="Draining", report="{name}-1", stopping_pod="{name}"}}',
                    "values": "1"} for pod in states for name in shown]
        panel, = (panel for panel in json.loads(read(*DASHBOARD))["panels"] if panel["title"] == "Pods that stop")
        value_of = {option["text"]: int(value) for value, option in panel["fieldConfig"]["defaults"]["mappings"][0]["options"].items()}
        samples = [{"labels": f'{{namespace="db", stopping_pod="{pod}"}}', "value": value_of[text]} for pod, text in shown.items()]
        promtool(tests=[{"input_series": series, "promql_expr_test": [
            {"expr": panel["targets"][0]["expr"].replace("$namespace", "db"), "eval_time": "0m", "exp_samples": samples}]}])

    def test_lines_are_named_by_what_differs(self):
        for panel in json.loads(read(*DASHBOARD))["panels"]:
            for target in panel["targets"]:
                self.assertEqual(target.get("format") or target["legendFormat"], "table" if panel["type"] == "table" else "__auto", panel["title"])
