"""The alert TicdcMovesStuck, on series as TiCDC exports them (pkg/metrics/maintainer.go and changefeed.go there)."""
import unittest

from check_alert_labels import expect_alerts

ALERT = "TicdcMovesStuck"
# TiCDC's own label "namespace" collides with the pod's, and each way to scrape resolves that differently.
POD_MONITOR = 'namespace="db", exported_namespace="default", pod="ticdc-0", instance="10.0.0.1:8300"'
HONOR_LABELS = 'kubernetes_namespace="db", namespace="default", instance="ticdc-0"'
STATIC_TARGET = 'namespace="default", instance="10.0.0.1:8300"'
# A sample for each minute.
STALLED, FAR_BEHIND, CURRENT = "2+60x30", "900x30", "2x30"


def operators(unfinished, begun, kind="move", mode="default", target=POD_MONITOR):
    labels = f'{target}, changefeed="orders", type="{kind}", mode="{mode}"'
    return {f"ticdc_maintainer_created_count{{{labels}}}": f"{unfinished} stale",
            f"ticdc_maintainer_total_operator_count{{{labels}}}": f"{begun} stale"}


def stuck(**labels):
    return operators(unfinished="2 2 2", begun="2 2 2", **labels)


def lag(samples, changefeed="orders", target=POD_MONITOR):
    return {f'ticdc_maintainer_checkpoint_ts_lag{{{target}, changefeed="{changefeed}"}}': samples}


def expect_the_alert(inputs):
    expect_alerts(inputs, (ALERT, 'changefeed="orders"'), by="changefeed, type, mode")


class StuckMoves(unittest.TestCase):
    def test_fires_after_two_minutes_for_each_kind_of_move(self):
        """A restarted maintainer restores a move as a removal."""
        for kind in "move", "split", "merge", "remove":
            with self.subTest(kind):
                expect_the_alert(stuck(kind=kind) | lag(STALLED))
        expect_the_alert(stuck(mode="redo") | lag(STALLED))

    def test_fires_however_ticdc_is_scraped(self):
        for target in HONOR_LABELS, STATIC_TARGET:
            with self.subTest(target):
                expect_the_alert(stuck(target=target) | lag(STALLED, target=target))

    def test_fires_in_another_keyspace(self):
        """TiCDC labels all operators with the default keyspace."""
        expect_the_alert(stuck(target='keyspace_name="default"') | lag(STALLED, target='keyspace_name="shop"'))

    def test_fires_when_a_drain_gets_stuck_halfway(self):
        expect_the_alert(operators(unfinished="10x9", begun="10+300x4 1210x4") | lag("12x4 72+60x4"))

    def test_a_long_drain_is_healthy_even_far_behind(self):
        expect_alerts(operators(unfinished="10x30", begun="10+10x30") | lag(FAR_BEHIND))

    def test_a_slow_wave_is_healthy(self):
        expect_alerts(operators(unfinished="500-50x10", begun="500x10") | lag(STALLED))

    def test_a_move_of_a_minute_is_healthy(self):
        expect_alerts(operators(unfinished="0 1 1 0+0x9", begun="5 6x11") | lag(FAR_BEHIND))

    def test_truncates_are_healthy(self):
        expect_alerts(operators(unfinished="1 0+0x9", begun="1x10", kind="remove") | lag(FAR_BEHIND))
        expect_alerts(operators(unfinished="1x30", begun="1+1x30", kind="remove") | lag(FAR_BEHIND))

    def test_a_stall_without_moves_is_no_danger(self):
        expect_alerts(stuck(kind="add") | operators(unfinished="-1+0x30", begun="9x30") | lag(STALLED))

    def test_only_the_same_changefeeds_lag_counts(self):
        others = lag(STALLED, changefeed="other") | lag(STALLED, target=f'{POD_MONITOR}, k8s="other"')
        expect_alerts(stuck() | lag(CURRENT) | others)
