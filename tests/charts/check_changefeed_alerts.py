"""The alerts TicdcChangefeedStopped and TicdcCheckpointStandsStill, on series as TiCDC exports them.

The sources there: coordinator/controller.go and pkg/metrics/changefeed.go, and cdc/owner/ in classic TiCDC."""
import json
import tempfile
import unittest

from check_monitoring import ALERTS, promtool
from rendering import parse, read

NORMAL, PENDING, FAILED, STOPPED, FINISHED, WARNING = 0, 1, 2, 3, 4, 6
END = 100  # All times are minutes.

# The labels of a target, and those of its changefeeds. TiCDC's own label "namespace" collides with the pod's.
POD = 'namespace="{namespace}", pod="{pod}"'
SCRAPES = {
    "PodMonitor": (POD, POD + ', exported_namespace="default"'),
    "keyspaces": (POD, POD + ', keyspace_name="shop"'),
    "honorLabels": (POD, 'namespace="default", pod="{pod}"'),
    "collector": (POD + ', node="of-{pod}"', POD + ', node="of-{pod}", exported_namespace="default"'),
    "static targets": ("", 'namespace="default"'),
}


def steps(values):
    """Returns a function of the time, from the value that begins at each time."""
    return lambda now: values[max(time for time in values if time <= now)]


def stands_still(*spans):
    """Returns a checkpoint that follows the clock, except within these (begin, end)."""
    return lambda now: 1 + next((begin for begin, end in spans if begin <= now < end), now)


class Cluster:
    """A TiCDC cluster with one changefeed. A dictionary has the value that begins at each time, or None."""

    def __init__(self, status=None, checkpoint=stands_still(), owner=None, starts=None,
                 pods=("ticdc-0", "ticdc-1"), namespace="db", scrape="PodMonitor", keeps_series=False):
        self.status, self.checkpoint = steps(status or {0: NORMAL}), checkpoint
        self.owner = steps(owner or {0: 0})  # an index of pods
        self.starts = starts or {}  # by the index of the pod: the start time of its process
        self.pods, self.namespace, self.scrape = pods, namespace, scrape
        self.keeps_series = keeps_series  # True if a former owner fails to delete its series

    def samples(self, step):
        """Yields (series, time, value) for each scrape."""
        for index, pod in enumerate(self.pods):
            instance = f'job="ticdc", instance="{self.namespace}.{pod}:8300"'
            target, own = (f"{instance}, {text.format(namespace=self.namespace, pod=pod)}"
                           for text in SCRAPES[self.scrape])
            start_at, owned_seconds, gauges = steps(self.starts.get(index, {0: 0})), 0, {}
            for now in (number * step for number in range(int(END / step) + 1)):
                if self.owner(now) == index:
                    owned_seconds += step * 60
                    gauges = self.gauges(now)
                elif not self.keeps_series:
                    gauges = {}
                if start_at(now) is None:
                    continue
                yield f"process_start_time_seconds{{{target}}}", now, start_at(now) * 60
                yield f"ticdc_owner_ownership_counter{{{target}}}", now, owned_seconds
                for name, value in gauges.items():
                    yield f'{name}{{{own}, changefeed="orders"}}', now, value

    def gauges(self, now):
        status = self.status(now)
        if status is None:
            return {}
        if status in (PENDING, STOPPED) or self.checkpoint(now) is None:
            return {"ticdc_owner_status": status}
        return {"ticdc_owner_status": status, "ticdc_owner_checkpoint_ts": self.checkpoint(now)}


def input_series(clusters, step):
    series = {}
    for cluster in clusters:
        for name, now, value in cluster.samples(step):
            series.setdefault(name, ["stale"] * (int(END / step) + 1))[int(now / step)] = str(value)
    return [{"series": name, "values": " ".join(values)} for name, values in series.items()]


class ChangefeedAlert(unittest.TestCase):
    ALERT = ""

    @classmethod
    def setUpClass(cls):
        """Keeps only the rules that lead to the alert, because the others would take most of the time."""
        rules = parse(read(*ALERTS))[0]["groups"][0]["rules"]
        names = [rule.get("alert") or rule["record"] for rule in rules]
        needed = rules[names.index("pod:ticdc_process_start:timestamp"):names.index(cls.ALERT) + 1]
        cls.rules = tempfile.NamedTemporaryFile("w", suffix=".yaml")
        cls.addClassCleanup(cls.rules.close)
        json.dump({"groups": [{"name": "needed", "rules": needed}]}, cls.rules)
        cls.rules.flush()

    def expect(self, span, *clusters, step=1):
        """Fails unless one alert fires throughout the span (first, last), and none at any other time."""
        interval = f"{int(step * 60)}s"
        firing = f'ALERTS{{alertname="{self.ALERT}", alertstate="firing"}}'
        figures = {f"min(min_over_time(({firing} * time())[2h:{interval}])) / 60": span and span[0],
                   f"max(max_over_time(({firing} * time())[2h:{interval}])) / 60": span and span[1],
                   f"sum(count_over_time({firing}[2h]))": span and (span[1] - span[0]) / step + 1}
        promtool(rule_files=[self.rules.name], evaluation_interval=interval, tests=[{
            "interval": interval,
            "input_series": input_series(clusters, step),
            "promql_expr_test": [
                {"expr": expr, "eval_time": f"{END}m", "exp_samples": [{"value": value}] if span else []}
                for expr, value in figures.items()]}])


PAUSED_AT_10 = {0: NORMAL, 10: STOPPED}


class StoppedChangefeed(ChangefeedAlert):
    ALERT = "TicdcChangefeedStopped"

    def test_it_outlasts_elections_however_ticdc_is_scraped(self):
        owner = {0: 0, 30: None, 32: 1, 80: None, 83: 0}
        for scrape in SCRAPES:
            with self.subTest(scrape):
                self.expect((70, END), Cluster(PAUSED_AT_10, owner=owner, scrape=scrape))

    def test_it_outlasts_failed_scrapes(self):
        gaps = {0: 0, 12: None, 15: 0, 40: None, 43: 0, 80: None, 83: 0}
        self.expect((70, END), Cluster(PAUSED_AT_10, starts={0: gaps}))

    def test_it_follows_pods_with_random_names(self):
        for pods in ("cdc-ticdc-a1b2c3", "cdc-ticdc-x9y8z7"), ("ticdc-5d8f7c9b6d-x2x4z", "ticdc-7b9c6d5f4-q7w2k"):
            with self.subTest(pods):
                self.expect((70, END), Cluster(PAUSED_AT_10, owner={0: 0, 30: 1}, pods=pods))

    def test_a_resume_ends_it_and_restarts_the_hour(self):
        self.expect((70, 79), Cluster({**PAUSED_AT_10, 80: NORMAL}))
        self.expect((91, END), Cluster({**PAUSED_AT_10, 30: NORMAL, 31: STOPPED}))

    def test_a_removal_ends_it(self):
        self.expect(None, Cluster({**PAUSED_AT_10, 69: None}))
        self.expect((70, 84), Cluster({**PAUSED_AT_10, 80: None}))

    def test_other_states_do_not_count(self):
        self.expect(None, Cluster({0: FAILED}), Cluster({0: WARNING}, namespace="other"))

    def test_a_former_owners_series_does_not_count(self):
        for scrape in "PodMonitor", "honorLabels":
            former = {"owner": {0: 0, 20: 1}, "keeps_series": True, "scrape": scrape}
            self.expect(None, Cluster({**PAUSED_AT_10, 30: NORMAL}, **former))
            self.expect(None, Cluster({**PAUSED_AT_10, 30: None}, **former))
            self.expect((90, END), Cluster({0: NORMAL, 30: STOPPED}, **former))

    def test_a_running_namesake_does_not_hide_it(self):
        self.expect((70, END), Cluster(PAUSED_AT_10), Cluster(pods=("other-ticdc-0",)), Cluster(namespace="other"))


RESTART_AT_20 = {1: {0: 0, 20: 20}}
HANGS_AT_20 = stands_still((20, END + 1))


def flushes(period, *stops):
    """The checkpoint of a storage sink. Each stop discards its buffer, and the next flush is a whole period later."""
    times = [begin + period * number for begin, end in zip((0, *stops), (*stops, END + 1))
             for number in range(1, END) if begin + period * number < end]
    return lambda now: 1 + max((time for time in times if time <= now), default=0)


def rolling_restart(checkpoint):
    starts = {index: {0: 0, 22 - index: 22 - index} for index in range(3)}
    return Cluster(checkpoint=checkpoint, starts=starts, pods=("ticdc-0", "ticdc-1", "ticdc-2"))


def failing_sink(repaired_at, retries=(21, 23, 27, 33), later=None):
    """A classic sink fails just after minute 20. The scrapes meet only these retries, which show a checkpoint that the
    scrape of minute 20 has missed."""
    status = {0: NORMAL, 20.25: PENDING, **(later or {}), repaired_at: NORMAL}
    for retry in retries:
        status.update({retry: WARNING, retry + 0.75: PENDING})
    return Cluster(status, stands_still((20.25, repaired_at)), starts=RESTART_AT_20)


class StandingCheckpoint(ChangefeedAlert):
    ALERT = "TicdcCheckpointStandsStill"

    def test_it_lasts_as_long_as_the_hang_however_ticdc_is_scraped(self):
        for scrape in SCRAPES:
            with self.subTest(scrape):
                self.expect((23, END), Cluster(checkpoint=HANGS_AT_20, starts=RESTART_AT_20, scrape=scrape))

    def test_it_works_with_frequent_scrapes(self):
        self.expect((23, END), Cluster(checkpoint=HANGS_AT_20, starts=RESTART_AT_20), step=0.25)
        self.expect(None, Cluster(checkpoint=flushes(2, 20), starts=RESTART_AT_20), step=0.25)

    def test_it_stays_quiet_without_the_metric_of_the_checkpoint(self):
        self.expect(None, Cluster(checkpoint=lambda now: None, starts=RESTART_AT_20))

    def test_it_stays_quiet_if_the_restart_renames_that_metric(self):
        self.expect(None, Cluster(checkpoint=lambda now: 1 + now if now < 20 else None, starts=RESTART_AT_20))

    def test_a_pod_that_does_not_return_has_stopped(self):
        self.expect((23, END), Cluster(checkpoint=HANGS_AT_20, starts={1: {0: 0, 20: None}}))

    def test_it_outlasts_elections(self):
        owner = {0: 0, 21: None, 22: 1, 40: None, 43: 0}
        self.expect((25, END), Cluster(checkpoint=HANGS_AT_20, owner=owner, starts={0: {0: 0, 21: None, 22: 22}}))

    def test_further_stops_put_it_off_by_two_minutes_at_most(self):
        self.expect((25, END), Cluster(checkpoint=HANGS_AT_20, starts={1: {0: 0, 20: 20, 22: 22, 24: 24}}))

    def test_a_hang_at_the_first_stop_of_a_rolling_restart(self):
        self.expect((24.5, END), rolling_restart(HANGS_AT_20), step=0.5)

    def test_the_three_minutes_begin_at_the_later_of_stop_and_standstill(self):
        self.expect((23, 49), Cluster(checkpoint=stands_still((10, 50)), starts=RESTART_AT_20))
        self.expect((28, 49), Cluster(checkpoint=stands_still((25, 50)), starts=RESTART_AT_20))
        self.expect(None, Cluster(checkpoint=stands_still((20, 23)), starts=RESTART_AT_20))

    def test_it_needs_a_recent_stop_in_the_same_cluster(self):
        others = (Cluster(pods=("other-ticdc-0", "other-ticdc-1"), starts=RESTART_AT_20),
                  Cluster(namespace="other", starts=RESTART_AT_20))
        self.expect(None, Cluster(checkpoint=HANGS_AT_20), *others)
        self.expect(None, Cluster(checkpoint=stands_still((31, END)), starts=RESTART_AT_20))

    def test_failed_scrapes_and_new_pods_are_no_stops(self):
        for starts in {0: 0, 20: None, 22: 0}, {0: None, 20: 20}, {0: 0, 20: 1 / 60}:
            with self.subTest(starts):
                self.expect(None, Cluster(checkpoint=HANGS_AT_20, starts={1: starts}))

    def test_a_flush_every_two_minutes_is_no_standstill(self):
        self.expect(None, Cluster(checkpoint=flushes(2, 20), starts=RESTART_AT_20))
        self.expect(None, rolling_restart(flushes(2, 20, 21, 22)), step=0.5)

    def test_a_repaired_hang_does_not_put_off_the_next(self):
        self.expect((23, 39), Cluster(checkpoint=stands_still((2, 15), (20, 40)), starts=RESTART_AT_20))

    def test_it_lasts_through_the_retries_of_a_failing_sink(self):
        for retries in (21, 23, 27, 33), (25,), (33,), ():
            with self.subTest(retries):
                self.expect((23, 44.5), failing_sink(repaired_at=45, retries=retries), step=0.5)

    def test_it_lasts_when_ticdc_gives_up_on_a_failing_sink(self):
        self.expect((23, 89.5), failing_sink(repaired_at=90, retries=(25,), later={50: FAILED}), step=0.5)

    def test_a_pause_or_the_end_of_the_changefeed_ends_it(self):
        for status in STOPPED, FINISHED:
            with self.subTest(status):
                self.expect((23, 39), failing_sink(repaired_at=90, retries=(25,), later={40: status}))

    def test_a_short_failure_or_a_warning_is_no_standstill(self):
        self.expect(None, failing_sink(repaired_at=22.5, retries=(21,)), step=0.5)
        self.expect(None, Cluster({0: NORMAL, 20: WARNING}, starts=RESTART_AT_20))

    def test_only_a_running_changefeed_counts(self):
        for status, span in (STOPPED, None), (FAILED, None), (None, None), (WARNING, (23, END)):
            with self.subTest(status):
                self.expect(span, Cluster({0: NORMAL, 22: status}, HANGS_AT_20, starts=RESTART_AT_20))
        self.expect((23, 29), Cluster({0: NORMAL, 30: STOPPED}, HANGS_AT_20, starts=RESTART_AT_20))

    def test_a_resume_begins_the_three_minutes(self):
        status = {0: NORMAL, 2: STOPPED, 25: NORMAL}
        self.expect(None, Cluster(status, stands_still((1, 28)), starts=RESTART_AT_20))
        self.expect((28, 39), Cluster(status, stands_still((1, 40)), starts=RESTART_AT_20))

    def test_so_does_that_of_a_failed_changefeed(self):
        self.expect(None, Cluster({0: FAILED, 25: NORMAL}, lambda now: now * (now >= 26), starts=RESTART_AT_20))

    def test_a_hang_that_a_pause_has_cured_does_not_put_it_off(self):
        checkpoint = stands_still((1, 18), (20, 30))
        self.expect((23, 29), Cluster({0: NORMAL, 9: STOPPED, 17: NORMAL}, checkpoint, starts=RESTART_AT_20))

    def test_an_earlier_gap_does_not_put_it_off(self):
        self.expect((23, END), Cluster(checkpoint=HANGS_AT_20, starts={0: {0: 0, 5: None, 9: 0}, **RESTART_AT_20}))

    def test_a_former_owners_series_does_not_count(self):
        former = {"owner": {0: 0, 20: 1}, "keeps_series": True, "starts": RESTART_AT_20}
        self.expect(None, Cluster(**former))
        self.expect(None, Cluster({0: NORMAL, 21: STOPPED}, **former))
        self.expect(None, Cluster({0: NORMAL, 21: None}, **former))
