"""Claims about a table that TiCDC has split into parts (enable_table_across_nodes).

Each docstring names the decision of ticdc-drain that rests on the claim.
"""

import re
import time

from registry import holds_for
from targets import CLASSIC, NATIVE, SPLIT_TABLE, SQL_FILE, TABLES
from ticdc import CHANGEFEED, SCOPE
from waiting import expect, settles_at, until

_SPLIT = {"enable_table_across_nodes": True, "region_threshold": 1, "region_count_per_span": 1}
_BEGIN_S = 3  # 60 ticks of a classic owner
_CLASSIC_GAUGE = re.compile(r'^ticdc_processor_num_of_tables\{changefeed="([^"]+)".* (\d+)$', re.MULTILINE)


def _begin_with_a_split_table(ticdc):
    """Starts three captures, each with several parts of the changefeed's only table. Returns the table's id."""
    ticdc.configure()
    ticdc.start(3)
    ticdc.create(CHANGEFEED, [SPLIT_TABLE], scheduler=_SPLIT)
    until(f"each capture has several parts of {SPLIT_TABLE}, which {SQL_FILE} splits",
          lambda: all(capture.tables() > 1 for capture in ticdc.captures))
    ticdc.wait_for_checkpoint()
    return ticdc.placement()[ticdc.captures[0]][0]


@holds_for(CLASSIC, NATIVE, since=(7, 5))
def claim_the_detail_of_a_changefeed_says_whether_it_splits_tables(ticdc):
    """A capture with a single part of a table looks like one with the whole table, so the sidecar reads the detail."""
    _begin_with_a_split_table(ticdc)
    ticdc.create("whole", TABLES[:3])
    for name, splits in ((CHANGEFEED, True), ("whole", False)):
        detail = until("TiCDC knows the changefeed", lambda: ticdc.api().get(f"/api/v2/changefeeds/{name}?{SCOPE}"))
        expect(f"{name} splits tables", detail["config"]["scheduler"]["enable_table_across_nodes"], splits)


@holds_for(CLASSIC, NATIVE, since=(7, 5))
def claim_a_drain_moves_all_parts_of_a_split_table(ticdc):
    """The sidecar leaves split tables to TiCDC's own drain."""
    _begin_with_a_split_table(ticdc)
    owner = until("TiCDC has an owner", ticdc.owner)
    ticdc.drain_fully(next(capture for capture in ticdc.captures if capture is not owner))


@holds_for(CLASSIC, since=(7, 5))
def claim_classic_counts_each_part_but_lists_a_split_table_once(ticdc):
    """A changefeed whose gauge is above the length of its list has split tables."""
    table = _begin_with_a_split_table(ticdc)
    parts = {capture: capture.tables() for capture in ticdc.captures}
    ticdc.create("whole", TABLES[:3])
    for capture, count in parts.items():
        settles_at("the gauge of each changefeed", lambda: dict(_CLASSIC_GAUGE.findall(capture.metrics())),
                   {CHANGEFEED: str(count), "whole": "1"})
        processor = capture.get(f"/api/v2/processors/{CHANGEFEED}/{capture.id}?{SCOPE}")
        expect("the processor's list", processor["table_ids"], [table])


@holds_for(CLASSIC, since=(7, 5))
def claim_a_classic_move_of_a_split_table_always_takes_the_same_part(ticdc):
    """The sidecar requests no such move: TiCDC accepts it, and takes that part from whichever capture has it."""
    table = _begin_with_a_split_table(ticdc)
    before = {capture: capture.tables() for capture in ticdc.captures}

    def gains_after_a_move_to(destination):
        """Returns the parts that each capture has gained since the start."""
        ticdc.move(table, destination)
        time.sleep(_BEGIN_S)  # nothing shows that TiCDC has found the part at its destination already
        until("no part is under way", lambda: sum(each.tables() for each in before) == sum(before.values()))
        ticdc.wait_for_checkpoint()
        return {capture: capture.tables() - count for capture, count in before.items()}

    gains = {destination: gains_after_a_move_to(destination) for destination in ticdc.captures}
    homes = [destination for destination in gains if not any(gains[destination].values())]
    expect("destinations that restore the start", len(homes), 1)
    for destination in gains:
        expected = [(capture is destination) - (capture is homes[0]) for capture in before]
        expect("the gain of each capture", list(gains[destination].values()), expected)


@holds_for(NATIVE)
def claim_a_split_table_is_listed_for_each_part_and_its_move_is_refused(ticdc):
    """Batches cannot move a table whose id is listed more than once. The refusal has the code of a missing table."""
    table = _begin_with_a_split_table(ticdc)
    path = f"/api/v2/changefeeds/{CHANGEFEED}"
    items = ticdc.api().get(f"{path}/tables?{SCOPE}")["items"]
    expect("how often each capture lists the table",
           {item["node_id"]: item["table_ids"].count(table) for item in items},
           {capture.id: capture.tables() for capture in ticdc.captures})
    for wait in ("true", "false"):
        query = f"{SCOPE}&tableID={table}&targetNodeID={ticdc.captures[0].id}&wait={wait}"
        response = ticdc.api().request("POST", f"{path}/move_table?{query}")
        expect("the refusal", response.refusal(), (500, "CDC:ErrTableIsNotFounded"))
