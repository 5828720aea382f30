"""No output of the plugin hides a pause, whether a sidecar or the command pause has made it."""
import json

from check_emergency import Emergency
from check_lost_rows import NOW, AtOneMoment, ago
from check_pauses import SHOWN, add_report, entry

NOTED = "changefeed default/orders was paused with the command pause 2 h 0 min ago"
BARE_PASS = "PASSED no problem was found\n"
WEEK = 7 * 24 * 3600
COMMANDS = "status", "check", "off"


def note(seconds_ago=7200, changefeed="default/orders", **fields):
    """As pkg-c/incident/notes.c writes it. A field that is None is left out."""
    unix_ms = (NOW - seconds_ago) * 1000
    fields = {"changefeed": changefeed, "unixMs": unix_ms, "commandMs": unix_ms, "checkpoint": 1 << 58, **fields}
    return json.dumps({key: value for key, value in fields.items() if value is not None}, separators=(",", ":"))


class HeldPauses(AtOneMoment):
    def setUp(self):
        super().setUp()
        self.bring_template(rollout="AllPods")
        for pod in self.ticdc_pods():
            self.api.replace(pod)
        self.pod = self.ticdc_pods()[0]
        self.data = self.api.objects["configmaps"][0]["data"]

    call = Emergency.call

    def add_lease(self, *notes, name="ticdc-drain-ticdc", kind="pause"):
        annotations = {f"drain.ticdc.dev/note-{kind}-{number:016x}": text for number, text in enumerate(notes)}
        self.api.add("leases", name, metadata={"annotations": annotations} if notes else {})

    def test_off_names_an_open_pause_even_if_it_fails(self):
        add_report(self.api, entry(reason="ResumeFailed"))
        self.assertIn(SHOWN, self.call("off"))
        self.api.metrics["http:ticdc-0:8320"] = "ticdc_drain_switched_off 0\n"
        self.assertIn(SHOWN, self.call("off", 1))

    def test_a_pause_of_the_command_is_named_with_the_way_to_end_it(self):
        self.add_lease(note())
        self.add_lease(note(changefeed="default/users"), name="ticdc-drain-other")
        self.assertIn(NOTED, self.both_ways("status"))
        for command in COMMANDS:
            said = self.call(command)
            self.assertRegex(said, f"{NOTED}.*\n.*default/users .*Lease ticdc-drain-other")
            self.assertRegex(said, "another tool.*\n.* changefeeds\n.* resume NAME\n")

    def test_check_passes_beside_a_pause_but_says_so(self):
        self.assertTrue(self.call("check").endswith(BARE_PASS))
        for add_pause in lambda: add_report(self.api, entry()), lambda: self.add_lease(note()):
            self.api.objects["drainrequests"].clear()
            add_pause()
            self.assertRegex(self.call("check"), "\nNEXT   make sure .*\nPASSED but .* paused.*\n$")

    def test_a_resume_that_has_not_finished_is_named(self):
        self.add_lease(note(commandMs=None))
        self.assertIn("default/orders was still paused when the command resume last saw it", self.call("status"))

    def test_other_notes_are_no_pauses(self):
        self.add_lease(note(WEEK + 1), "{", "")
        self.add_lease(note(), name="ticdc-drain-replayed", kind="replay")
        self.add_lease(note(), name="another-program")
        self.add_lease(name="ticdc-drain-bare")
        said = self.call("check")
        self.assertNotIn("pause", said)
        self.assertTrue(said.endswith(BARE_PASS))

    def test_a_takeover_is_shown_until_the_lease_tells_better(self):
        add_report(self.api, entry("Ended", reason="TakenOver"))
        self.assertIn("default/orders was taken over", self.call("status"))
        self.add_lease()
        self.assertNotIn("default/orders", self.call("status"))
        self.api.forbidden.add("leases")
        self.assertIn("default/orders was taken over", self.call("status"))

    def test_a_pause_through_the_api_is_shown_beside_a_lease(self):
        add_report(self.api, entry("Ended", reason="TakenOver"))
        self.add_lease()
        report = self.api.objects["drainrequests"][-1]["metadata"]["name"]
        self.api.add("events", "left", reason="PauseTakenOver", involvedObject={"name": report},
                     message="ticdc-drain leaves the changefeed default/orders paused, because TiCDC shows that")
        self.assertRegex(self.call("status"), "(?s)default/orders was paused by a user.*resume NAME")

    def test_unreadable_leases_are_noted_and_fail_nothing(self):
        for forbidden, broken in ({"leases"}, None), (set(), "/leases"):
            self.api.forbidden, self.api.broken = forbidden, broken
            self.data.pop("switched-off", None)
            said = {command: self.call(command) for command in COMMANDS}
            for text in said.values():
                self.assertIn("cannot tell whether the command pause has left a changefeed paused", text)
            self.assertNotIn(BARE_PASS, said["check"])
            self.assertIn("NEXT   there is nothing to do", said["check"])
            self.assertIn("switched-off", self.data)

    def test_off_does_not_take_unreadable_reports_for_none(self):
        self.add_lease(note())
        self.api.forbidden.add("drainrequests")
        self.assertRegex(self.call("off", 1), f"(?s)(?=.*whether a pause is open)(?=.*{NOTED})")
        self.assertIn("switched-off", self.data)

    def test_a_note_is_data(self):
        forged = note(changefeed="x|\nWRONG  \x1b[2J; echo $(echo)"), note(changefeed="--all"), note() + "\nWRONG"
        self.add_lease(*forged)
        said = self.call("check")
        self.assertEqual(said.count("changefeed INVALID was paused"), 2)
        self.assertNotRegex(said, r"[^\n -~]|\nWRONG|; echo|\$\(|--all")

    def test_explain_advises_no_takeover(self):
        self.pod["metadata"].update(deletionTimestamp=ago(-590), deletionGracePeriodSeconds=600)
        self.pod["status"]["containerStatuses"][-1].update(ready=False, state={"terminated": {"exitCode": 1}})
        self.assertRegex(self.call("explain ticdc-0"), "#the-safe-order.* pause --lagging\n")
        add_report(self.api, entry())
        for forbidden in set(), {"drainrequests"}:
            self.api.forbidden = forbidden
            said = self.call("explain ticdc-0")
            self.assertRegex(said, "#the-safe-order.* pause NAME\n")
            self.assertNotIn("--lagging", said)

    def test_explain_shows_what_an_ended_pause_leaves_to_do(self):
        reasons = "ManagerStays", "CheckpointJumped", "Resumed"
        add_report(self.api, *(entry("Ended", reason=reason, message=f"{reason} says\nthis") for reason in reasons))
        said = self.call("explain ticdc-0")
        self.assertRegex(said, "orders .*ticdc-9-abc.*: ManagerStays says this\n.*: CheckpointJumped says this\n")
        self.assertNotRegex(said, "Resumed|open pause")
        self.assertTrue(self.call("check").endswith(BARE_PASS))
