"""Claims about the pause in the new architecture. Each docstring names the decision that rests on the claim."""

import time

from capture import total
from registry import holds_for
from targets import MANAGED, NATIVE, TABLES, UNDRAINABLE
from ticdc import CHANGEFEED, SCOPE
from waiting import expect, settles_at, until

NEW_ARCHITECTURE = (NATIVE, UNDRAINABLE, MANAGED)
MANAGER_GAUGES = ("ticdc_dispatchermanagermanager_event_dispatcher_manager_count",)
OPERATIONS = "ticdc_owner_changefeed_operation_time"
TABLE_COUNT = 6


def path(action=""):
    return f"/api/v2/changefeeds/{CHANGEFEED}{action}?{SCOPE}"


def managers(captures):
    """Returns the number of dispatcher managers in each capture."""
    return [total(capture.metrics(), MANAGER_GAUGES) for capture in captures]


def maintainers(captures):
    return sum(capture.maintainers() for capture in captures)


@holds_for(*NEW_ARCHITECTURE)
def claim_a_pause_responds_when_the_changefeed_has_closed(ticdc):
    """A resume waits until no capture's metrics show a maintainer or a dispatcher manager of the changefeed."""
    captures = ticdc.begin(TABLE_COUNT)
    settles_at("maintainers and managers", lambda: (maintainers(captures), managers(captures)), (1, [1, 1, 1]))
    captures[-1].call("POST", path("/pause"), {})
    expect("the state", captures[-1].get(path())["state"], "stopped")
    expect("tables", [capture.tables() for capture in captures], [0, 0, 0])
    settles_at("maintainers and managers", lambda: (maintainers(captures), managers(captures)), (0, [0, 0, 0]))


@holds_for(*NEW_ARCHITECTURE)
def claim_a_resume_starts_the_tables_again(ticdc):
    """The report's checkpoint is early enough for a repair, and one read after the resume ends the pause."""
    _, capture, _ = ticdc.begin(TABLE_COUNT)
    before = capture.get(path())["checkpoint_ts"]
    capture.call("POST", path("/pause"), {})
    paused = capture.get(path())["checkpoint_ts"]
    assert paused >= before, f"the pause has set the checkpoint back from {before} to {paused}"
    capture.call("POST", path("/resume"), {})
    expect("the state", capture.get(path())["state"], "normal")
    ticdc.wait_for_tables(TABLE_COUNT)
    ticdc.wait_for_checkpoint()


@holds_for(NATIVE)
def claim_a_second_pause_succeeds_and_a_second_resume_is_refused(ticdc):
    """This refusal of a changefeed that is shown as stopped reveals a cut-off resume, which a second pause cures."""
    _, capture, _ = ticdc.begin(TABLE_COUNT)
    for action in ("/pause", "/pause", "/resume"):
        capture.call("POST", path(action), {})
    refusal = capture.request("POST", path("/resume"), {}).refusal()
    expect("the second resume", refusal, (400, "CDC:ErrChangefeedUpdateRefused"))


def operation_times(capture, *labels):
    """Returns the times of the successful requests about the changefeed that have these labels, in unix seconds."""
    wanted = (f"{OPERATIONS}{{", f'changefeed="{CHANGEFEED}"', 'result="success"', *labels)
    return [float(line.rpartition(" ")[2]) / 1000 for line in capture.metrics().splitlines()
            if all(text in line for text in wanted)]


@holds_for(NATIVE)
def claim_the_coordinator_records_each_pause_and_resume(ticdc):
    """A resumer leaves a changefeed paused if any capture's record shows a resume or a second pause by someone else."""
    captures = ticdc.begin(TABLE_COUNT)
    began = time.time()
    for action in ("/pause", "/pause", "/resume"):
        captures[-1].call("POST", path(action), {})
    ticdc.elect_another()
    for labels in (('operation="pause"', 'details="previous_state=stopped"'), ('operation="resume"',)):
        times = [at for capture in captures for at in operation_times(capture, *labels)]
        assert len(times) == 1 and began <= times[0] <= time.time(), f"since {began}, {labels} has the times {times}"


@holds_for(*NEW_ARCHITECTURE)
def claim_only_a_recreated_changefeed_has_another_create_time(ticdc):
    """A pause ends without a resume if its changefeed is unknown, or if the text of create_time differs."""
    _, capture, _ = ticdc.begin(TABLE_COUNT)

    def create_time():
        return until("TiCDC shows the changefeed", lambda: capture.get(path())["create_time"])
    first = create_time()
    ticdc.elect_another()
    expect("create_time after an election", create_time(), first)
    for action in ("/pause", "/resume"):
        capture.call("POST", path(action), {})
        expect(f"create_time after {action}", create_time(), first)
    ticdc.wait_for_tables(TABLE_COUNT)
    ticdc.remove_changefeeds()
    expect("a removed changefeed", capture.request("GET", path()).refusal(), (400, "CDC:ErrChangeFeedNotExists"))
    ticdc.create(CHANGEFEED, TABLES[:TABLE_COUNT])
    assert create_time() != first, f"the new changefeed has the old create_time {first}"
