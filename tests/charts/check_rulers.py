"""The rules give the same alerts in other rulers as in Prometheus.

promtool evaluates two copies of the rules on the same series, and the second copy imitates the other ruler:

- vmalert stores a rule's result asynchronously, so the next rule reads that of the previous round. Rules in reverse
  order do the same.
- vmalert and Thanos Ruler add their external labels to all that they record. A common one is `cluster`.
"""
import json
import re
import tempfile
import unittest

from check_alert_labels import ALWAYS_1, SIDECAR_LOST, containers, series
from check_changefeed_alerts import (END, FAILED, HANGS_AT_20, NORMAL, PAUSED_AT_10, RESTART_AT_20, STOPPED, Cluster,
                                     failing_sink, flushes, input_series, rolling_restart, stands_still)
from check_monitoring import ALERTS, PLANNED_WORK, Alerts, promtool
from rendering import parse, read

LATER_MAX_S = 180  # with a round each minute
KEYS = "alertname, namespace, pod, changefeed, reason"


def both_copies(labels):
    """Returns the groups of rules. The second copy has these labels, and records under other names."""
    rules = parse(read(*ALERTS))[0]["groups"][0]["rules"]
    own = json.loads(json.dumps(rules).replace("ALERTS{", "ALERTS{ruler='', "))
    other = json.dumps(rules).replace("ALERTS{", "ALERTS{ruler='other', ")
    for name in (rule["record"] for rule in rules if "record" in rule):
        other = re.sub(rf"(?<!\w){name}", f"{name}:other", other)
    external = {"ruler": "other", **labels}
    labelled = [{**rule, "labels": {**rule.get("labels", {}), **external}} for rule in json.loads(other)]
    return [{"name": "both", "rules": own + labelled[::-1]}]


def firing(ruler):
    return f'ALERTS{{alertstate="firing", ruler="{ruler}"}}'


def differences():
    """Returns the queries for the alerts that a copy misses, doubles, or begins or ends at another time."""
    own, other = (f"count by ({KEYS}) (count_over_time({firing(ruler)}[2h]))" for ruler in ("", "other"))
    queries = [f"{own} unless {own} == {other}", f"{other} unless {own}"]
    for end in "min", "max":
        own, other = (f"{end} by ({KEYS}) ({end}_over_time(({firing(ruler)} * time())[2h:1m]))"
                      for ruler in ("", "other"))
        queries += [f"{other} - {own} < 0", f"{other} - {own} > {LATER_MAX_S}"]
    return queries


def expect_the_same(cases, labels):
    """cases: the input series by the name of each case."""
    nothing = [{"expr": query, "eval_time": f"{END}m"} for query in differences()]
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as rules:
        json.dump({"groups": both_copies(labels)}, rules)
        rules.flush()
        promtool(rule_files=[rules.name], evaluation_interval="1m", tests=[
            {"name": name, "interval": "1m", "input_series": inputs, "promql_expr_test": nothing}
            for name, inputs in cases.items()])


def listed(inputs):
    return [{"series": name, "values": values} for name, values in inputs.items()]


class OtherRulers(unittest.TestCase):
    def test_the_examples_of_each_alert(self):
        for test in parse(read(*Alerts.TESTS))[0]["tests"]:
            names_cluster = any("cluster=" in each["series"] for each in test["input_series"])
            expect_the_same({test["name"]: test["input_series"]}, {} if names_cluster else {"cluster": "prod"})

    def test_planned_work(self):
        expect_the_same({name: listed(inputs) for name, inputs in PLANNED_WORK.items()}, {"cluster": "prod"})

    def test_a_pod_that_both_witnesses_show_without_its_sidecar(self):
        inputs = {**containers("ticdc-0", "ticdc", "ticdc-drain", node="a"), **containers("ticdc-1", "ticdc", node="a"),
                  series(SIDECAR_LOST, pod="controller", ticdc_pod="ticdc-1", node="b"): ALWAYS_1}
        expect_the_same({"lost": listed(inputs)}, {"cluster": "prod"})

    def test_changefeeds_after_a_restart(self):
        former_owner = {"owner": {0: 0, 20: 1}, "keeps_series": True}
        clusters = {
            "healthy": Cluster(starts=RESTART_AT_20),
            "a flush every two minutes": rolling_restart(flushes(2, 20, 21, 22)),
            "a hang and its repair": Cluster(checkpoint=stands_still((20, 35)), starts=RESTART_AT_20),
            "a hang of over an hour": Cluster(checkpoint=HANGS_AT_20, starts=RESTART_AT_20),
            "a hang without a stop": Cluster(checkpoint=HANGS_AT_20),
            "a failing sink and its repair": failing_sink(repaired_at=45),
            "TiCDC gives up on that sink": failing_sink(repaired_at=70, later={50: FAILED}),
            "a failed changefeed is resumed": Cluster({0: FAILED, 25: NORMAL}, starts=RESTART_AT_20),
            "a long pause": Cluster({**PAUSED_AT_10, 85: NORMAL}, starts=RESTART_AT_20),
            "a former owner's pause": Cluster({0: NORMAL, 10: STOPPED, 30: NORMAL}, **former_owner),
        }
        cases = {name: input_series([cluster], step=1) for name, cluster in clusters.items()}
        expect_the_same(cases, {"cluster": "prod"})
