"""What kube-sim claims, shown over real HTTP. Run: python3 tests/fakes/test_kube_sim.py

Each test has a namespace of its own on a kube-sim in this process. Containers and hooks are real processes, but time stands still until a
test moves the clock: however slow the machine is, no grace period ends before its test has come that far. Tests wait for conditions, with
a deadline, and judge order and time by the timeline that kube-sim keeps.
"""

import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
from pathlib import Path

from kube_sim.sim import Sim
from kube_sim.watch import Watch

DEADLINE = 60
LEASES = "/apis/coordination.k8s.io/v1/namespaces/{ns}/leases"
DRAINS = "/apis/drain.ticdc.dev/v1alpha1/namespaces/{ns}/drainrequests"
PODS = "/api/v1/namespaces/{ns}/pods"
TEMPLATES = "/apis/drain.ticdc.dev/v1alpha1/namespaces/{ns}/sidecartemplates"
STATEFULSETS = "/apis/apps/v1/namespaces/{ns}/statefulsets"
BUDGETS = "/apis/policy/v1/namespaces/{ns}/poddisruptionbudgets"
QUOTAS = "/api/v1/namespaces/{ns}/resourcequotas"
PINGCAP = "/apis/core.pingcap.com/v1alpha1/namespaces/{ns}"
STUBBORN = "trap '' TERM; echo ready; while :; do sleep 0.05; done"  # a process that only SIGKILL stops


class Clock:
    """Stands still until the test moves it; then whoever waits by it looks at it again."""

    def __init__(self):
        self._seconds = 0
        self._conditions = set()  # that somebody has waited for
        self._lock = threading.Lock()

    def monotonic(self):
        return self._seconds

    def time(self):
        return 1_700_000_000 + self._seconds

    def wait(self, condition, until):
        with self._lock:
            if self._seconds >= until:
                return
            self._conditions.add(condition)
        condition.wait()

    def move(self, seconds):
        with self._lock:
            self._seconds += seconds
            conditions = list(self._conditions)
        for condition in conditions:
            with condition:
                condition.notify_all()


class Client:
    """Speaks to a kube-sim."""

    def __init__(self, port):
        self.port = port

    def connect(self):
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=DEADLINE)

    def raw(self, method, path, body=None, headers=None):
        """(code, headers, bytes)"""
        connection = self.connect()
        try:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.headers, response.read()
        finally:
            connection.close()

    def call(self, method, path, obj=None, content_type="application/json", **headers):
        """(code, object)"""
        headers = {"Content-Type": content_type, **{name.replace("_", "-"): value for name, value in headers.items()}}
        code, _, data = self.raw(method, path, None if obj is None else json.dumps(obj), headers)
        return code, json.loads(data)

    def sim(self, method, path, obj=None):
        code, answer = self.call(method, "/sim/" + path, obj)
        assert code == 200, answer
        return answer

    def watch(self, path, **query):
        return WatchStream(self, path, query)


class WatchStream:
    """A running watch; iterate over it for events."""

    def __init__(self, kube, path, query):
        self.connection = kube.connect()
        parameters = "&".join(f"{name}={value}" for name, value in {"watch": "1", "timeoutSeconds": "30", **query}.items())
        self.connection.request("GET", f"{path}?{parameters}")
        self.response = self.connection.getresponse()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.response.close()
        self.connection.close()

    def next(self):
        """The next event, or None at the orderly end of the stream."""
        line = self.response.readline()
        return json.loads(line) if line else None

    def take(self, count):
        """[(type, name)] of the next events."""
        events = [self.next() for _ in range(count)]
        return [(event["type"], event["object"]["metadata"]["name"]) for event in events]


class KubeSim(Client):
    """A kube-sim on threads of this process, and its client."""

    def __init__(self, **options):
        self.logs = tempfile.TemporaryDirectory()
        self.clock = Clock()
        self._sim = Sim(("127.0.0.1", 0), log_dir=self.logs.name, clock=self.clock, **options)
        self._sim.start()
        super().__init__(self._sim.server.server_port)

    def close(self):
        self._sim.processes.close()
        self.logs.cleanup()


class KubeSimTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.kube = KubeSim()
        cls.addClassCleanup(cls.kube.close)

    def setUp(self):
        self.ns = re.sub(r"[^a-z0-9]+", "-", self._testMethodName)
        self.addCleanup(self.kube.sim, "DELETE", "fault")

    def path(self, collection, name=""):
        return collection.format(ns=self.ns) + (f"/{name}" if name else "")

    def call(self, expected, method, path, obj=None, **more):
        code, answer = self.kube.call(method, path, obj, **more)
        self.assertEqual(code, expected, answer)
        return answer

    def patch(self, expected, path, obj):
        return self.call(expected, "PATCH", path, obj, content_type="application/merge-patch+json")

    def lease(self, name, labels=None, expected=201, **spec):
        body = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name, "labels": labels or {}}, "spec": spec}
        return self.call(expected, "POST", self.path(LEASES), body)

    def drain_request(self, name, **metadata):
        return self.call(201, "POST", self.path(DRAINS), {"apiVersion": "drain.ticdc.dev/v1alpha1", "kind": "DrainRequest",
                                                          "metadata": {"name": name, **metadata}, "spec": {"podName": "cdc-0"}})

    def eventually(self, question, what, passing=0):
        """The first true answer. passing: so many seconds go by on the clock between two looks."""
        end = time.monotonic() + DEADLINE
        while time.monotonic() < end:
            answer = question()
            if answer:
                return answer
            self.kube.clock.move(passing)
            time.sleep(0.005)
        self.fail(f"not within {DEADLINE} s: {what}")


class ApiTest(KubeSimTest):
    def test_create_is_refused_for_a_taken_name_a_missing_name_and_a_foreign_namespace(self):
        self.lease("a")
        self.assertEqual(self.lease("a", expected=409)["reason"], "AlreadyExists")
        self.assertEqual(self.lease("", expected=422)["reason"], "Invalid")
        self.lease("No_Such_Name", expected=422)
        body = {"metadata": {"name": "b", "namespace": "elsewhere"}}
        self.assertEqual(self.call(400, "POST", self.path(LEASES), body)["reason"], "BadRequest")
        generated = self.call(201, "POST", self.path(LEASES), {"metadata": {"generateName": "b-"}})
        self.assertRegex(generated["metadata"]["name"], r"^b-.{5}$")

    def test_errors_are_status_objects(self):
        status = self.call(404, "GET", self.path(LEASES, "none"))
        self.assertEqual((status["kind"], status["status"], status["code"], status["reason"]), ("Status", "Failure", 404, "NotFound"))
        self.assertEqual(status["message"], 'leases.coordination.k8s.io "none" not found')
        self.assertEqual(status["details"], {"name": "none", "group": "coordination.k8s.io", "kind": "leases"})
        self.call(404, "GET", "/apis/apps/v1/daemonsets")
        self.call(405, "DELETE", self.path(LEASES))

    def test_second_writer_with_an_old_version_gets_a_conflict(self):
        old = self.lease("l", holderIdentity="a", renewTime="2024-01-01T00:00:00.000000Z")
        new = self.call(200, "PUT", self.path(LEASES, "l"), {**old, "spec": {**old["spec"], "holderIdentity": "b"}})
        self.assertGreater(int(new["metadata"]["resourceVersion"]), int(old["metadata"]["resourceVersion"]))
        self.assertEqual(new["spec"]["renewTime"], "2024-01-01T00:00:00.000000Z")
        self.assertEqual(self.call(409, "PUT", self.path(LEASES, "l"), old)["reason"], "Conflict")
        version = {"metadata": {"resourceVersion": old["metadata"]["resourceVersion"]}}
        self.patch(409, self.path(LEASES, "l"), {**version, "spec": {"holderIdentity": "c"}})
        without = {**new, "metadata": {"name": "l"}}
        self.assertIn("must be specified for an update", self.call(422, "PUT", self.path(LEASES, "l"), without)["message"])

    def test_status_patch_with_an_old_version_gets_a_conflict_even_if_it_changes_nothing(self):
        version = {"metadata": {"resourceVersion": self.drain_request("d")["metadata"]["resourceVersion"]}}
        path = self.path(DRAINS, "d") + "/status"
        first = self.patch(200, path, {**version, "status": {"phase": "Draining"}})
        for phase in ("Drained", "Draining"):
            self.assertEqual(self.patch(409, path, {**version, "status": {"phase": phase}})["reason"], "Conflict")
        self.assertEqual(self.call(200, "GET", self.path(DRAINS, "d")), first)

    def test_a_pruned_field_is_lost_without_an_error_or_a_new_version(self):
        self.drain_request("d")
        self.kube.sim("POST", "prune", {"status": ["newer"]})
        self.addCleanup(self.kube.sim, "POST", "prune", {"status": []})
        path = self.path(DRAINS, "d") + "/status"
        first = self.patch(200, path, {"status": {"phase": "Draining", "newer": [1]}})
        self.assertEqual(first["status"], {"phase": "Draining"})
        self.assertEqual(self.patch(200, path, {"status": {"newer": [2]}}), first)

    def test_write_that_changes_nothing_keeps_the_version(self):
        lease = self.lease("l", holderIdentity="a")
        self.assertEqual(self.call(200, "PUT", self.path(LEASES, "l"), lease), lease)
        self.assertEqual(self.patch(200, self.path(LEASES, "l"), {"spec": {"holderIdentity": "a"}}), lease)

    def test_lease_fields_are_checked_as_by_a_real_server(self):
        self.lease("l", leaseDurationSeconds=0, expected=422)
        self.lease("l", renewTime="2024-01-01T00:00:00Z", expected=400)

    def test_status_and_main_resource_do_not_write_each_other(self):
        drain = self.drain_request("d")
        self.assertEqual(drain["metadata"]["generation"], 1)
        path = self.path(DRAINS, "d")
        both = {**drain, "spec": {"podName": "cdc-1", "unknown": {"kept": [1, 2.5, None]}}, "status": {"phase": "Draining"}}
        main = self.call(200, "PUT", path, both)
        self.assertEqual(main["metadata"]["generation"], 2)
        self.assertNotIn("status", main)
        self.assertEqual(main["spec"], both["spec"])
        self.call(409, "PUT", path + "/status", both)
        both["metadata"]["resourceVersion"] = main["metadata"]["resourceVersion"]
        both["spec"] = {}
        status = self.call(200, "PUT", path + "/status", both)
        self.assertEqual((status["spec"], status["status"], status["metadata"]["generation"]), (main["spec"], {"phase": "Draining"}, 2))
        self.assertEqual(self.patch(200, path, {"status": {"phase": "x"}}), status)
        self.call(404, "GET", self.path(LEASES, "l") + "/status")

    def test_patch_merges_and_knows_its_content_types(self):
        self.drain_request("d", labels={"a": "1", "b": "2"})
        patched = self.patch(200, self.path(DRAINS, "d"), {"metadata": {"labels": {"a": None, "c": "3"}}, "spec": {"batchSize": 2}})
        self.assertEqual(patched["metadata"]["labels"], {"b": "2", "c": "3"})
        self.assertEqual(patched["spec"], {"podName": "cdc-0", "batchSize": 2})
        self.assertEqual(self.call(415, "PATCH", self.path(DRAINS, "d"), [], content_type="application/json-patch+json")["code"], 415)
        self.patch(422, self.path(DRAINS, "d"), {"metadata": {"uid": "other"}})

    def test_finalizer_keeps_a_deleted_object_until_it_is_removed(self):
        self.drain_request("d", finalizers=["drain.ticdc.dev/x"])
        self.assertIn("deletionTimestamp", self.call(200, "DELETE", self.path(DRAINS, "d"))["metadata"])
        self.patch(200, self.path(DRAINS, "d"), {"metadata": {"finalizers": None}})
        self.call(404, "GET", self.path(DRAINS, "d"))

    def test_report_with_an_open_pause_cannot_be_deleted(self):
        self.drain_request("d")
        path = self.path(DRAINS, "d")
        for state in ("Pausing", "Paused", "Resuming"):
            self.patch(200, path + "/status", {"status": {"pause": {"changefeeds": [{"state": "Ended"}, {"state": state}]}}})
            self.assertIn("open pause", self.call(403, "DELETE", path)["message"])
        self.patch(200, path + "/status", {"status": {"pause": {"changefeeds": [{"state": "Ended"}]}}})
        self.call(200, "DELETE", path)

    def test_delete_honours_preconditions(self):
        lease = self.lease("l")
        self.call(409, "DELETE", self.path(LEASES, "l"), {"preconditions": {"uid": "other"}})
        self.call(409, "DELETE", self.path(LEASES, "l"), {"preconditions": {"resourceVersion": "1"}})
        answer = self.call(200, "DELETE", self.path(LEASES, "l"), {"preconditions": {"uid": lease["metadata"]["uid"]}})
        self.assertEqual((answer["kind"], answer["status"]), ("Status", "Success"))

    def test_selectors(self):
        for name, labels in (("a", {"app": "x", "tier": "1"}), ("b", {"app": "y"}), ("c", {})):
            self.lease(name, labels)
        for selector, expected in (("app=x", "a"), ("app==y", "b"), ("app!=x", "bc"), ("app+in+(x,y)", "ab"), ("app+notin+(x)", "bc"),
                                   ("app", "ab"), ("!app", "c"), ("app+in+(x,y),tier", "a")):
            items = self.call(200, "GET", self.path(LEASES) + "?labelSelector=" + selector)["items"]
            self.assertEqual("".join(item["metadata"]["name"] for item in items), expected, selector)
        items = self.call(200, "GET", self.path(LEASES) + "?fieldSelector=metadata.name=b")["items"]
        self.assertEqual([item["metadata"]["name"] for item in items], ["b"])
        self.call(400, "GET", self.path(LEASES) + "?labelSelector=app+in+x")
        self.call(400, "GET", self.path(LEASES) + "?fieldSelector=spec.holderIdentity=x")

    def test_pages_of_a_list_come_from_one_version(self):
        for name in "abcde":
            self.lease(name)
        page = self.call(200, "GET", self.path(LEASES) + "?limit=2")
        first = page["metadata"]["resourceVersion"]
        self.assertEqual(page["metadata"]["remainingItemCount"], 3)
        self.call(200, "DELETE", self.path(LEASES, "d"))
        self.lease("cc")
        names = [item["metadata"]["name"] for item in page["items"]]
        while "continue" in page["metadata"]:
            page = self.call(200, "GET", self.path(LEASES) + "?limit=2&continue=" + page["metadata"]["continue"])
            self.assertEqual(page["metadata"]["resourceVersion"], first)
            names += [item["metadata"]["name"] for item in page["items"]]
        self.assertEqual(names, list("abcde"))
        everywhere = self.call(200, "GET", "/apis/coordination.k8s.io/v1/leases?labelSelector=&fieldSelector=metadata.namespace=" + self.ns)
        self.assertEqual(len(everywhere["items"]), 5)
        self.assertNotIn("kind", everywhere["items"][0])

    def test_object_of_a_gone_pod_is_collected(self):
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "p", "controller": True}
        pod = self.call(201, "POST", self.path(PODS), {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c"}]}})
        self.drain_request("owned", ownerReferences=[{**owner, "uid": pod["metadata"]["uid"]}])
        self.drain_request("orphan", ownerReferences=[{**owner, "uid": "long gone"}])
        self.drain_request("free")

        def left():
            return [item["metadata"]["name"] for item in self.call(200, "GET", self.path(DRAINS))["items"]]
        self.eventually(lambda: left() == ["free", "owned"], "orphan collected")
        self.call(200, "DELETE", self.path(PODS, "p") + "?gracePeriodSeconds=0")
        self.eventually(lambda: left() == ["free"], "owned collected")

    def test_reviews_answer_from_the_canned_table(self):
        self.kube.sim("POST", "reviews", {"tokens": {"good": {"authenticated": True, "user": {"username": "alice"}}},
                                          "users": {"alice": {"allowed": True}}})
        url = "/apis/authentication.k8s.io/v1/tokenreviews"
        review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": "good"}}
        self.assertEqual(self.call(201, "POST", url, review)["status"]["user"], {"username": "alice"})
        review["spec"]["token"] = "bad"
        self.assertEqual(self.call(201, "POST", url, review)["status"], {"authenticated": False})
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": {"user": "alice"}}
        self.assertTrue(self.call(201, "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"])
        self.assertEqual(self.kube.sim("GET", "reviews")[-1], {"kind": "SubjectAccessReview", "spec": {"user": "alice"}})

    def test_body_over_3_mib_is_413(self):
        self.call(413, "POST", self.path(LEASES), {"metadata": {"name": "l", "annotations": {"x": "y" * (3 << 20)}}})

    def test_connection_is_kept_alive(self):
        connection = self.kube.connect()
        self.addCleanup(connection.close)
        ports = set()
        for _ in range(3):
            connection.request("GET", self.path(LEASES))
            connection.getresponse().read()
            ports.add(connection.sock.getsockname()[1])
        self.assertEqual(len(ports), 1)


class WatchTest(KubeSimTest):
    def start_version(self):
        return self.call(200, "GET", self.path(LEASES))["metadata"]["resourceVersion"]

    def test_watch_replays_what_came_after_its_version_in_order_and_goes_on(self):
        self.lease("before")
        version = self.start_version()
        self.lease("a")
        self.patch(200, self.path(LEASES, "a"), {"spec": {"holderIdentity": "x"}})
        self.lease("b")
        with self.kube.watch(self.path(LEASES), resourceVersion=version) as watch:
            self.assertEqual(watch.take(3), [("ADDED", "a"), ("MODIFIED", "a"), ("ADDED", "b")])
            self.call(200, "DELETE", self.path(LEASES, "a"))
            event = watch.next()
            self.assertEqual((event["type"], event["object"]["metadata"]["name"]), ("DELETED", "a"))
            self.assertEqual(event["object"]["metadata"]["resourceVersion"], self.start_version())

    def test_watch_without_a_version_begins_with_what_is_there(self):
        for version in ({}, {"resourceVersion": "0"}, {"resourceVersion": ""}):
            name = "x" + str(len(self.call(200, "GET", self.path(LEASES))["items"]))
            self.lease(name)
            with self.kube.watch(self.path(LEASES), **version) as watch:
                count = len(self.call(200, "GET", self.path(LEASES))["items"])
                self.assertEqual(watch.take(count), [("ADDED", f"x{i}") for i in range(count)])

    def test_object_that_stops_matching_is_deleted_for_the_watcher(self):
        with self.kube.watch(self.path(LEASES), labelSelector="app=x", resourceVersion=self.start_version()) as watch:
            self.lease("a", {"app": "y"})
            for value in "xy":
                self.patch(200, self.path(LEASES, "a"), {"metadata": {"labels": {"app": value}}})
            self.assertEqual(watch.take(1), [("ADDED", "a")])
            event = watch.next()
            self.assertEqual((event["type"], event["object"]["metadata"]["labels"]), ("DELETED", {"app": "x"}))
            self.assertEqual(event["object"]["metadata"]["resourceVersion"], self.start_version())

    def test_bookmarks_come_every_minute_and_2_s_before_the_end_if_asked_for(self):
        query = {"resourceVersion": self.start_version(), "timeoutSeconds": 100}
        with self.kube.watch(self.path(LEASES), allowWatchBookmarks="true", **query) as asked, \
                self.kube.watch(self.path(LEASES), **query) as not_asked:
            for name, seconds in (("a", 59), ("b", 37)):
                self.kube.clock.move(seconds)
                self.lease(name)
                self.assertEqual((asked.take(1), not_asked.take(1)), ([("ADDED", name)], [("ADDED", name)]))
                self.kube.clock.move(1)
                event = asked.next()
                self.assertEqual((event["type"], event["object"]["kind"]), ("BOOKMARK", "Lease"))
                self.assertEqual(event["object"]["metadata"]["resourceVersion"], self.start_version())
            self.kube.clock.move(2)
            self.assertEqual((asked.next(), not_asked.next()), (None, None))

    def test_too_old_version_is_410_as_a_status_or_as_an_event(self):
        version = self.start_version()
        self.kube.sim("POST", "compact")
        status = self.call(410, "GET", f"{self.path(LEASES)}?watch=1&resourceVersion={version}")
        self.assertEqual(status["reason"], "Expired")
        self.kube.sim("POST", "watches", {"tooOld": "event"})
        self.addCleanup(self.kube.sim, "POST", "watches", {"tooOld": "status"})
        with self.kube.watch(self.path(LEASES), resourceVersion=version) as watch:
            self.assertEqual(watch.response.status, 200)
            event = watch.next()
            self.assertEqual((event["type"], event["object"]["code"], event["object"]["reason"]), ("ERROR", 410, "Expired"))
            self.assertIsNone(watch.next())

    def test_version_that_left_the_history_is_410(self):
        small = KubeSim(history=3)
        self.addCleanup(small.close)
        path = self.path(LEASES)
        versions = [small.call("POST", path, {"metadata": {"name": name}})[1]["metadata"]["resourceVersion"] for name in "abcde"]
        self.assertEqual(small.call("GET", f"{path}?watch=1&resourceVersion={versions[0]}")[0], 410)
        with small.watch(path, resourceVersion=versions[1]) as watch:
            self.assertEqual(watch.take(3), [("ADDED", "c"), ("ADDED", "d"), ("ADDED", "e")])

    def test_running_watches_can_be_ended_in_three_ways(self):
        def cut(how):
            watch = self.kube.watch(self.path(LEASES))
            self.addCleanup(watch.__exit__)
            self.eventually(lambda: self.ns in [w["namespace"] for w in self.kube.sim("GET", "watches")], "watch is known")
            self.kube.sim("POST", "drop-watches", {"resource": "leases", "how": how})
            return watch
        self.assertIsNone(cut("close").next())
        self.assertEqual(cut("expired-event").next()["object"]["code"], 410)
        with self.assertRaises(ConnectionResetError):
            cut("reset").next()

    def test_slow_watch_hides_changes_after_its_end(self):
        is_waiting, may_continue, next_changes = threading.Event(), threading.Event(), Watch._next

        def next_changes_late(served, *arguments):
            if served.namespace == self.ns:
                is_waiting.set()
                may_continue.wait(DEADLINE)
            return next_changes(served, *arguments)

        with unittest.mock.patch.object(Watch, "_next", next_changes_late), self.kube.watch(self.path(LEASES)) as watch:
            self.assertTrue(is_waiting.wait(DEADLINE))
            self.kube.sim("POST", "drop-watches", {"resource": "leases", "how": "close"})
            self.lease("later")
            may_continue.set()
            self.assertIsNone(watch.next())

    def test_watch_of_a_client_that_left_is_forgotten(self):
        with self.kube.watch(self.path(LEASES)):
            self.eventually(lambda: self.ns in [w["namespace"] for w in self.kube.sim("GET", "watches")], "watch is known")
        self.eventually(lambda: self.ns not in [w["namespace"] for w in self.kube.sim("GET", "watches")], "watch is forgotten", passing=1)


class FaultTest(KubeSimTest):
    def fault(self, **rule):
        self.kube.sim("POST", "fault", rule)

    def test_status_fault_hits_as_often_as_told_and_only_whom_it_names(self):
        self.fault(verb="list", resource="leases", action="status", status=429, retryAfter=7, count=1, userAgent="victim")
        self.call(200, "GET", self.path(LEASES), User_Agent="other")
        code, headers, body = self.kube.raw("GET", self.path(LEASES), headers={"User-Agent": "the victim"})
        self.assertEqual((code, headers["Retry-After"], json.loads(body)["reason"]), (429, "7", "TooManyRequests"))
        self.assertEqual(self.kube.sim("GET", "fault")[0]["hits"], 1)
        self.call(200, "GET", self.path(LEASES), User_Agent="the victim")

    def test_drop_garbage_truncate_and_delay(self):
        self.fault(verb="get", action="drop", count=1)
        with self.assertRaises(http.client.RemoteDisconnected):
            self.kube.raw("GET", self.path(LEASES, "l"))
        self.fault(verb="get", action="garbage", count=1)
        code, _, body = self.kube.raw("GET", self.path(LEASES, "l"))
        self.assertEqual(code, 200)
        self.assertRaises(ValueError, json.loads, body)
        self.fault(verb="create", action="truncate", count=1)
        with self.assertRaises(http.client.IncompleteRead):
            self.kube.raw("POST", self.path(LEASES), json.dumps({"metadata": {"name": "l"}}))
        self.call(200, "GET", self.path(LEASES, "l"))
        self.fault(verb="get", action="delay", delayMs=50, count=1)
        begin = time.monotonic()
        self.call(200, "GET", self.path(LEASES, "l"))
        self.assertGreaterEqual(time.monotonic() - begin, 0.05)

    def test_hung_request_is_held_until_the_fault_is_cleared(self):
        self.fault(verb="get", resource="leases", action="hang")
        connection = self.kube.connect()
        self.addCleanup(connection.close)
        connection.request("GET", self.path(LEASES, "l"))
        self.eventually(lambda: self.kube.sim("GET", "fault")[0]["hits"], "request has arrived")
        self.kube.sim("DELETE", "fault")
        self.assertRaises(http.client.RemoteDisconnected, connection.getresponse)

    def test_truncated_watch_ends_inside_its_first_event(self):
        self.lease("l")
        self.fault(verb="watch", action="truncate", count=1)
        with self.kube.watch(self.path(LEASES)) as watch:
            with self.assertRaises((http.client.IncompleteRead, ValueError)):
                watch.next()

    def test_outage_cuts_watches_and_answers_nobody_until_it_is_over(self):
        watch = self.kube.watch(self.path(LEASES))
        self.addCleanup(watch.__exit__)
        self.eventually(lambda: self.kube.sim("GET", "watches"), "watch is known")
        self.kube.sim("POST", "outage", {"ms": 60000})
        self.assertRaises(ConnectionResetError, watch.next)
        self.kube.clock.move(59)
        with self.assertRaises(ConnectionError):
            self.kube.raw("GET", self.path(LEASES))
        self.kube.clock.move(1)
        self.call(200, "GET", self.path(LEASES))

    def test_restarted_server_answers_403_then_429_then_410_for_each_resource_at_its_own_time(self):
        version = self.call(200, "GET", self.path(DRAINS))["metadata"]["resourceVersion"]
        self.kube.sim("POST", "restart", {"downMs": 1000, "startupMs": {"leases": 2000, "drainrequests": 8000}})
        with self.assertRaises(ConnectionError):
            self.kube.raw("GET", self.path(LEASES))
        codes = []
        for seconds in (1, 1, 1, 2):
            self.kube.clock.move(seconds)
            codes.append([self.kube.call("GET", self.path(collection))[0] for collection in (LEASES, DRAINS)])
        self.assertEqual(codes, [[403, 403], [429, 403], [200, 403], [200, 429]])
        self.drain_request("written-while-the-cache-fills")
        self.kube.clock.move(4)
        self.call(410, "GET", f"{self.path(DRAINS)}?watch=1&resourceVersion={version}")
        self.call(200, "GET", self.path(DRAINS))

    def test_tokens_can_be_rotated(self):
        self.addCleanup(self.kube.sim, "POST", "tokens", {"tokens": []})
        self.kube.sim("POST", "tokens", {"tokens": ["one"]})
        self.assertEqual(self.call(401, "GET", self.path(LEASES))["reason"], "Unauthorized")
        self.call(200, "GET", self.path(LEASES), Authorization="Bearer one")
        self.kube.sim("POST", "tokens", {"tokens": ["two"]})
        self.call(401, "GET", self.path(LEASES), Authorization="Bearer one")
        self.call(200, "GET", self.path(LEASES), Authorization="Bearer two")

    def test_requests_are_counted(self):
        for _ in range(3):
            self.call(404, "GET", self.path(LEASES, "none"), User_Agent=self.ns)
        expected = {"verb": "get", "resource": "leases", "subresource": "", "userAgent": self.ns, "count": 3}
        self.assertIn(expected, self.kube.sim("GET", "requests"))


def container(name, script="exec sleep infinity", hook=None, **more):
    spec = {"name": name, "command": ["sh", "-c", script], **more}
    if hook:
        spec["lifecycle"] = {"preStop": {"exec": {"command": ["sh", "-c", hook]}}}
    return spec


class PodCase(KubeSimTest):
    def pod(self, containers, inits=(), grace=30, annotations=None):
        """Create a pod named after the test, so that its log files are its own, and wait until it is ready."""
        metadata = {"name": self.ns, "labels": {"app": "ticdc"}, "annotations": annotations or {}}
        body = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata,
                "spec": {"terminationGracePeriodSeconds": grace, "containers": containers, "initContainers": list(inits)}}
        self.addCleanup(self.kube.call, "DELETE", self.path(PODS, self.ns) + "?gracePeriodSeconds=0")
        self.addCleanup(self.kube.call, "PATCH", self.path(PODS, self.ns), {"metadata": {"annotations": None}},
                        "application/merge-patch+json")
        self.call(201, "POST", self.path(PODS), body)
        return self.eventually(self.ready_pod, "pod is ready")

    def ready_pod(self):
        """The pod if it is there and ready, else None."""
        _, pod = self.kube.call("GET", self.path(PODS, self.ns))
        ready = {"type": "Ready", "status": "True"}.items()
        return pod if pod["kind"] == "Pod" and any(ready <= c.items() for c in pod.get("status", {}).get("conditions", [])) else None

    def delete(self, grace=None):
        return self.call(200, "DELETE", self.path(PODS, self.ns), None if grace is None else {"gracePeriodSeconds": grace})

    def is_gone(self):
        return self.kube.call("GET", self.path(PODS, self.ns))[0] == 404

    def timeline(self, *events):
        """The entries of this test's pod, all or of some events."""
        return [e for e in self.kube.sim("GET", "timeline") if e["pod"] == self.ns and (not events or e["event"] in events)]

    def first(self, event):
        return self.eventually(lambda: self.timeline(event), event)[0]

    def assert_comes_after(self, seconds, event):
        """It does when the clock has moved so far, and not a second before."""
        due = self.kube.clock.time() + seconds
        self.kube.clock.move(seconds - 1)
        self.assertEqual(self.timeline(event), [])
        self.kube.clock.move(1)
        self.assertEqual(self.first(event)["t"], due * 1000)

    def order(self, *events):
        return [(e["container"], e["event"]) for e in self.timeline(*events)]

    def log(self, name):
        path = Path(self.kube.logs.name, f"{self.ns}.{name}.log")
        return path.read_text() if path.exists() else ""

    def hook_runs(self):
        return self.kube.sim("GET", f"pods/{self.ns}/{self.ns}")["containers"]["cdc"]["hookPid"]

    def control(self, container_name, operation, body=None):
        return self.kube.sim("POST", f"pods/{self.ns}/{self.ns}/{container_name}/{operation}", body or {})


class PodTest(PodCase):
    def test_container_gets_the_downward_api_and_expansion(self):
        env = [{"name": key, "valueFrom": {"fieldRef": {"fieldPath": path}}} for key, path in (
            ("NAME", "metadata.name"), ("NS", "metadata.namespace"), ("UID", "metadata.uid"), ("IP", "status.podIP"),
            ("APP", "metadata.labels['app']"))]
        env.append({"name": "PEER", "value": "$(IP):8300"})
        spec = {"name": "c", "workingDir": "/tmp", "command": ["sh", "-c", 'echo "$UID_ $0 $(pwd)" "$@"; exec sleep infinity'],
                "args": ["$(NAME)/$(NS)", "$(UID)", "$(PEER)", "$(APP)", "$$(APP)", "$(NONE)"], "env": env}
        pod = self.pod([spec])
        expected = f"{self.ns}/{self.ns} /tmp {pod['metadata']['uid']} {pod['status']['podIP']}:8300 ticdc $(APP) $(NONE)"
        self.eventually(lambda: self.log("c").strip() == expected, expected)
        self.assertEqual(pod["status"]["phase"], "Running")
        self.assertTrue(pod["status"]["podIP"].startswith("127.0.1."))

    def test_hook_holds_back_sigterm_of_its_container_only(self):
        fifo = Path(self.kube.logs.name, "gate")
        os.mkfifo(fifo)
        self.pod([container("cdc", hook=f"echo waiting; read line <{fifo}; echo got $line"), container("plain")])
        terminating = self.delete()
        self.assertEqual(terminating["metadata"]["deletionGracePeriodSeconds"], 30)
        self.assertRegex(terminating["metadata"]["deletionTimestamp"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
        self.eventually(lambda: ("plain", "exited") in self.order("exited"), "plain container stops at once")
        self.eventually(lambda: "waiting" in self.log("cdc.prestop"), "hook output is in its log as it comes")
        self.assertEqual(self.order("sigterm", "exited"), [("plain", "sigterm"), ("plain", "exited")])
        fifo.write_text("open\n")
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual(self.order("prestop-end", "sigterm", "exited")[2:],
                         [("cdc", "prestop-end"), ("cdc", "sigterm"), ("cdc", "exited")])
        end = self.first("prestop-end")
        self.assertEqual((end["code"], end["output"]), (0, "waiting\ngot open\n"))

    def test_end_of_grace_kills_after_a_last_two_seconds(self):
        self.pod([container("cdc", STUBBORN, hook="exec sleep infinity")], grace=30)
        self.eventually(lambda: "ready" in self.log("cdc"), "trap is set")
        self.delete()
        self.first("prestop-begin")
        self.assert_comes_after(30, "sigterm")
        self.assert_comes_after(2, "sigkill")
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual(self.first("exited")["code"], 137)
        self.assertEqual(self.events_of_pod(), [])

    def events_of_pod(self):
        items = self.call(200, "GET", self.path("/api/v1/namespaces/{ns}/events?fieldSelector=involvedObject.name=" + self.ns))["items"]
        return [(item["type"], item["reason"], item["message"]) for item in items]

    def test_grace_can_be_shortened_only_in_the_object_and_never_extended(self):
        self.pod([container("cdc", STUBBORN)])
        self.eventually(lambda: "ready" in self.log("cdc"), "trap is set")
        first = self.delete(grace=600)["metadata"]
        self.first("sigterm")
        self.assertEqual(self.delete(grace=900)["metadata"], first)
        self.assertEqual(self.delete()["metadata"], first)
        shorter = self.delete(grace=1)["metadata"]
        self.assertEqual(shorter["deletionGracePeriodSeconds"], 1)
        self.assertLess(shorter["deletionTimestamp"], first["deletionTimestamp"])
        self.delete(grace=0)
        self.eventually(lambda: [e["grace"] for e in self.timeline("delete-requested")] == [600, 1, 0], "the kubelet knows")
        self.assert_comes_after(600, "sigkill")

    def test_shorter_grace_does_not_end_a_hook(self):
        self.pod([container("cdc", hook="exec sleep infinity")], grace=30)
        self.delete()
        self.eventually(self.hook_runs, "hook runs")
        self.delete(grace=5)
        self.eventually(lambda: len(self.timeline("delete-requested")) == 2, "the kubelet knows")
        self.assert_comes_after(30, "sigterm")

    def test_deletion_without_grace_runs_no_hook(self):
        self.pod([container("cdc", hook="exec sleep infinity")])
        self.delete(grace=0)
        self.assertTrue(self.is_gone())
        self.first("exited")
        self.first("removed")
        self.assertEqual(self.order("prestop-begin", "sigterm", "sigkill"), [("cdc", "sigkill")])

    def test_container_that_ignores_sigterm_runs_to_the_end_of_the_grace_period(self):
        self.pod([container("cdc")], grace=30)
        self.control("cdc", "ignore-sigterm")
        self.delete()
        self.first("sigterm")
        self.assert_comes_after(30, "sigkill")
        self.assertEqual(self.first("exited")["code"], 137)

    def test_pod_of_a_lost_node_is_not_ready_and_stays_until_it_is_deleted_by_force(self):
        before = self.pod([container("cdc", hook="true")])["status"]
        self.kube.sim("POST", f"pods/{self.ns}/{self.ns}/node-lost", {})
        self.first("exited")
        self.delete()
        self.kube.clock.move(60)
        status = self.call(200, "GET", self.path(PODS, self.ns))["status"]
        conditions = {condition["type"]: condition["status"] for condition in status["conditions"]}
        self.assertEqual((conditions["Ready"], conditions["ContainersReady"]), ("False", "True"))
        self.assertEqual(status["containerStatuses"], before["containerStatuses"])
        self.delete(grace=0)
        self.first("removed")
        self.assertEqual(self.timeline("prestop-begin", "sigterm"), [])

    def test_last_phase_is_written_before_the_pod_is_removed(self):
        for code, phase in ((0, "Succeeded"), (3, "Failed")):
            pod = self.pod([container("cdc", f"trap 'exit {code}' TERM; echo {phase}; while :; do sleep 0.05; done")])
            self.eventually(lambda: phase in self.log("cdc"), "trap is set")
            with self.kube.watch(self.path(PODS), resourceVersion=pod["metadata"]["resourceVersion"]) as watch:
                self.delete()
                phases = []
                while (event := watch.next())["type"] != "DELETED":
                    phases.append(event["object"]["status"]["phase"])
            self.assertEqual((phases[0], phases[-1]), ("Running", phase))

    def test_failed_hook_is_an_event_and_the_stop_goes_on(self):
        self.pod([container("cdc", hook="echo no; exit 3")])
        self.delete()
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual(self.order("prestop-end", "sigterm"), [("cdc", "prestop-end"), ("cdc", "sigterm")])
        self.assertEqual(self.first("prestop-end")["code"], 3)
        self.assertIn(("Warning", "FailedPreStopHook", "PreStopHook failed"), self.events_of_pod())

    def test_container_that_ends_is_restarted_but_not_while_terminating(self):
        fifo = Path(self.kube.logs.name, "no-restart")
        os.mkfifo(fifo)
        self.pod([container("cdc", hook=f"read line <{fifo}"), container("side", STUBBORN)])
        self.control("side", "kill", {"signal": 9})
        self.eventually(lambda: self.order("started").count(("side", "started")) == 2, "side is restarted", passing=0.25)
        status = self.eventually(self.ready_pod, "ready again")["status"]["containerStatuses"][1]
        self.assertEqual((status["restartCount"], status["lastState"]["terminated"]["exitCode"]), (1, 137))
        self.delete()
        self.first("prestop-begin")
        self.control("side", "kill", {"signal": 9, "reason": "OOMKilled"})
        self.first("oom")
        fifo.write_text("open\n")
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual(self.order("started").count(("side", "started")), 2)

    def test_kill_can_choose_the_next_backoff(self):
        self.pod([container("cdc")])
        self.control("cdc", "kill", {"backoffSeconds": 300})
        ended = self.first("exited")
        self.eventually(lambda: len(self.timeline("started")) == 2, "container is restarted", passing=50)
        self.assertGreaterEqual(self.timeline("started")[1]["t"] - ended["t"], 300000)

    def test_control_can_restart_a_container_while_terminating(self):
        fifo = Path(self.kube.logs.name, "restart")
        os.mkfifo(fifo)
        self.pod([container("cdc", hook=f"read line <{fifo}")], inits=[container("side", restartPolicy="Always")])
        self.delete()
        self.first("prestop-begin")
        self.control("side", "kill", {"signal": 9})
        self.first("exited")
        self.control("side", "restart")
        fifo.write_text("open\n")
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual(self.order("started", "exited", "sigterm"), [
            ("side", "started"), ("cdc", "started"), ("side", "exited"), ("side", "started"), ("cdc", "sigterm"), ("cdc", "exited"),
            ("side", "sigterm"), ("side", "exited")])

    def test_recreated_pod_has_its_name_and_ip_and_a_new_uid(self):
        old = self.pod([container("cdc")], annotations={"kube-sim/recreate": "true"})
        self.delete()

        def successor():
            pod = self.ready_pod()
            return pod if pod and pod["metadata"]["uid"] != old["metadata"]["uid"] else None
        new = self.eventually(successor, "pod is back")
        self.assertEqual(new["status"]["podIP"], old["status"]["podIP"])
        self.assertEqual((new["metadata"]["labels"], new["spec"]), (old["metadata"]["labels"], old["spec"]))
        self.assertNotIn("deletionTimestamp", new["metadata"])
        self.assertEqual(self.order("removed", "recreated"), [("", "removed"), ("", "recreated")])

    def test_native_sidecars_start_first_and_stop_last_in_reverse(self):
        inits = [container("one", restartPolicy="Always"), container("setup", "exit 0"), container("two", restartPolicy="Always")]
        self.pod([container("cdc")], inits=inits)
        self.delete()
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual([name for name, _ in self.order("started")], ["one", "setup", "two", "cdc"])
        self.assertEqual([name for name, _ in self.order("sigterm")], ["cdc", "two", "one"])

    def test_liveness_kill_runs_the_hook_and_restarts_without_deleting(self):
        pod = self.pod([container("cdc", hook="echo hook")])
        self.control("cdc", "liveness-kill")
        self.first("exited")
        self.eventually(lambda: len(self.timeline("started")) == 2, "container is restarted", passing=0.25)
        self.assertEqual([event for _, event in self.order()[1:]],
                         ["started", "liveness-kill", "prestop-begin", "prestop-end", "sigterm", "exited", "started"])
        after = self.eventually(self.ready_pod, "ready again")
        self.assertEqual(after["metadata"]["uid"], pod["metadata"]["uid"])
        self.assertNotIn("deletionTimestamp", after["metadata"])
        self.assertEqual(after["status"]["containerStatuses"][0]["restartCount"], 1)

    def test_restarted_kubelet_runs_the_hook_again_with_a_whole_grace_period(self):
        self.pod([container("cdc", hook="exec sleep infinity")], grace=30)
        self.delete()
        self.eventually(self.hook_runs, "hook runs")
        self.kube.clock.move(10)
        self.kube.sim("POST", f"pods/{self.ns}/{self.ns}/kubelet-restart", {"awaySeconds": 5})
        self.first("prestop-end")
        self.kube.clock.move(5)
        self.eventually(lambda: len(self.timeline("prestop-begin")) == 2, "hook runs again")
        self.assert_comes_after(30, "sigterm")
        first, second = (event["t"] for event in self.timeline("prestop-begin"))
        self.assertEqual(second - first, 15000)
        self.eventually(self.is_gone, "pod is removed")

    def test_shorter_grace_breaks_off_the_hook_and_runs_it_again_as_of_1_38(self):
        kubelet = self.kube._sim.kubelet
        self.addCleanup(setattr, kubelet, "breaks_hooks_off", False)
        kubelet.breaks_hooks_off = True
        self.pod([container("cdc", hook="exec sleep infinity")], grace=30)
        self.delete()
        self.eventually(self.hook_runs, "hook runs")
        self.delete(grace=5)
        self.eventually(lambda: len(self.timeline("prestop-begin")) == 2, "hook runs again")
        self.assertEqual(self.first("prestop-end")["code"], 137)
        self.assert_comes_after(5, "sigterm")

    def test_death_of_a_container_takes_its_hook_along(self):
        self.pod([container("cdc", hook="exec sleep infinity")])
        self.delete()
        self.eventually(self.hook_runs, "hook runs")
        self.control("cdc", "kill", {"signal": 11})
        self.eventually(self.is_gone, "pod is removed")
        self.assertEqual((self.first("exited")["code"], self.first("prestop-end")["code"]), (139, 137))


class ExitTimerTest(PodCase):
    WRAPPER = ["sh", "-c", "exit 9 # kube-sim must not run a script that looks for exit-within=", "hook"]
    ARMS = ["echo", "Drained\nexit-within=30"]

    def pod_with_hook(self, command):
        self.pod([container("cdc", lifecycle={"preStop": {"exec": {"command": command}}})], grace=600)

    def ignore_sigterm_after(self, command):
        self.pod_with_hook(command)
        self.control("cdc", "ignore-sigterm")
        self.delete()
        self.first("sigterm")

    def assert_has_no_timer(self, command):
        self.ignore_sigterm_after(command)
        self.assert_comes_after(600, "sigkill")
        self.assertEqual(self.timeline("exit-timer"), [])

    def test_timer_ends_a_container_that_ignores_sigterm(self):
        self.ignore_sigterm_after(self.WRAPPER + self.ARMS)
        self.assert_comes_after(30, "exit-timer")
        self.first("removed")

    def test_wrapped_command_outlives_the_kubelet_but_not_its_container(self):
        def runs(pid):
            try:
                with open(f"/proc/{pid}/cmdline", encoding="utf-8") as command:
                    return bool(command.read())
            except OSError:
                return False

        self.pod_with_hook([*self.WRAPPER, "sh", "-c", "echo $$$$ >&2; exec sleep infinity"])
        self.delete()
        pid = self.eventually(lambda: self.log("cdc.prestop").strip(), "the command runs")
        self.kube.sim("POST", f"pods/{self.ns}/{self.ns}/kubelet-restart", {"awaySeconds": 5})
        self.assertEqual(self.first("prestop-end")["code"], 137)
        self.assertTrue(runs(pid))
        self.control("cdc", "kill")
        self.eventually(lambda: not runs(pid), "the command ends with its container")

    def test_timer_needs_the_wrapper(self):
        self.assert_has_no_timer(self.ARMS)

    def test_timer_needs_the_order(self):
        self.assert_has_no_timer([*self.WRAPPER, "echo", "Drained"])

    def test_timer_needs_a_hook_that_succeeds(self):
        self.assert_has_no_timer([*self.WRAPPER, "sh", "-c", '"$@"; exit 1', "sh", *self.ARMS])

    def test_timer_spares_a_successor(self):
        self.pod_with_hook(self.WRAPPER + self.ARMS)
        self.control("cdc", "liveness-kill")
        self.first("exited")
        self.eventually(lambda: self.kube.clock.move(0.125) or len(self.timeline("started")) == 2, "restart")
        self.kube.clock.move(30)
        self.delete()
        self.first("removed")
        self.assertEqual(self.timeline("exit-timer"), [])


class RolloutTest(PodCase):
    """What a rollout meets: policies, budgets, quotas, new images, and what makes the pods."""

    def template(self, **spec):
        self.call(201, "POST", self.path(TEMPLATES), {"apiVersion": "drain.ticdc.dev/v1alpha1", "kind": "SidecarTemplate", "metadata": {"name": "t"}, "spec": {
            "madeWith": "t/1.2", "podLabels": {"app": "ticdc"}, "containerName": "cdc", "hook": ["echo", "of $(POD)"], "volumes": [{"name": "v"}],
            "terminationGracePeriodSeconds": 60, "sidecar": container("ticdc-drain"), **spec}})

    def new_pod(self, name="asked", dry_run=True, expected=201, containers=("cdc",), **labels):
        body = {"metadata": {"name": name, "labels": labels}, "spec": {"containers": [container(one) for one in containers]}}
        return self.call(expected, "POST", self.path(PODS) + ("?dryRun=All" if dry_run else ""), body)

    def names(self, collection=PODS):
        return [item["metadata"]["name"] for item in self.call(200, "GET", self.path(collection))["items"]]

    def test_policies_add_what_the_template_says(self):
        self.template()
        pod = self.new_pod(app="ticdc", dry_run=False)
        self.assertEqual(pod["metadata"]["annotations"], {"drain.ticdc.dev/made-with": "t/1.2", "drain.ticdc.dev/former-grace-period-seconds": "30"})
        self.assertEqual([c["name"] for c in pod["spec"]["containers"]], ["cdc", "ticdc-drain"])
        self.assertEqual(pod["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"], ["echo", f"of {self.ns}/asked"])
        self.assertEqual((pod["spec"]["volumes"], pod["spec"]["terminationGracePeriodSeconds"]), ([{"name": "v"}], 60))
        for app, names in (("tikv", ["cdc"]), ("ticdc", ["capture"]), ("ticdc", ["ticdc-drain", "cdc"])):
            other = self.new_pod("other", app=app, containers=names)
            self.assertEqual([c["name"] for c in other["spec"]["containers"]], names)

    def test_rollout_says_which_pods_get_the_sidecar(self):
        self.addCleanup(self.kube.sim, "POST", "policies", {})
        self.template()
        for are, rollout, expected in (("installed", None, (True, True, "NewPods")), ("installed", "AllPods", (True, True, "AllPods")),
                                       ("installed", "Look", (False, True, "Look")), ("installed", "Remove", (False, False, None)),
                                       ("missing", "AllPods", (False, False, None))):
            self.kube.sim("POST", "policies", {"are": are})
            self.patch(200, self.path(TEMPLATES, "t"), {"spec": {"rollout": rollout}})
            asked, real = (self.new_pod(app="ticdc", dry_run=dry_run) for dry_run in (True, False))
            self.call(200, "DELETE", self.path(PODS, "asked") + "?gracePeriodSeconds=0")
            seen = (*(len(pod["spec"]["containers"]) == 2 for pod in (real, asked)),
                    (asked["metadata"].get("annotations") or {}).get("drain.ticdc.dev/rollout"))
            self.assertEqual(seen, expected, (are, rollout))
            self.assertNotIn("drain.ticdc.dev/rollout", real["metadata"].get("annotations") or {})

    def test_policies_may_hear_of_a_template_later(self):
        self.addCleanup(self.kube.sim, "POST", "policies", {})
        self.kube.sim("POST", "policies", {"lagSeconds": 3})
        self.template()
        for passing, expected in ((2, 1), (1, 2)):
            self.kube.clock.move(passing)
            self.assertEqual(len(self.new_pod(app="ticdc")["spec"]["containers"]), expected)

    def test_dry_run_of_a_pod_makes_none_and_needs_a_free_name(self):
        self.new_pod()
        self.assertEqual(self.names(), [])
        self.new_pod(dry_run=False)
        self.assertEqual(self.new_pod(expected=409)["reason"], "AlreadyExists")

    def evict(self, expected, uid=None, query=""):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": self.ns}, "deleteOptions": {"preconditions": {"uid": uid}} if uid else {}}
        return self.call(expected, "POST", self.path(PODS, self.ns) + "/eviction" + query, body)

    def test_eviction_deletes_unless_a_budget_forbids_it(self):
        pod = self.pod([container("cdc", hook="exec sleep infinity")])
        self.call(201, "POST", self.path(BUDGETS), {"metadata": {"name": "b"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "ticdc"}}}})
        for query in ("?dryRun=All", ""):
            refusal = self.evict(429, query=query)
            self.assertEqual(refusal["details"]["causes"], [{
                "reason": "DisruptionBudget", "message": "The disruption budget b needs 1 healthy pods and has 1 currently"}])
        self.call(200, "DELETE", self.path(BUDGETS, "b"))
        self.evict(409, "another")
        self.evict(409, "another", "?dryRun=All")
        self.evict(201, pod["metadata"]["uid"], "?dryRun=All")
        self.assertNotIn("deletionTimestamp", self.ready_pod()["metadata"])
        self.evict(201, pod["metadata"]["uid"])
        self.assertIn("deletionTimestamp", self.ready_pod()["metadata"])

    def test_eviction_takes_the_grace_period_of_its_delete_options(self):
        pod = self.pod([container("cdc", hook="exec sleep infinity")], grace=600)
        options = {"preconditions": {"uid": pod["metadata"]["uid"]}, "gracePeriodSeconds": 15}
        self.call(201, "POST", self.path(PODS, self.ns) + "/eviction", {"metadata": {"name": self.ns}, "deleteOptions": options})
        self.assertEqual(self.ready_pod()["metadata"]["deletionGracePeriodSeconds"], 15)

    def test_limited_account_deletes_only_ticdc_pods_and_no_budget_stops_it(self):
        pod = self.pod([container("ticdc", hook="exec sleep infinity")], grace=600)
        self.new_pod("other", dry_run=False)
        self.call(201, "POST", self.path(BUDGETS), {"metadata": {"name": "b"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "ticdc"}}}})
        self.kube.sim("POST", "rights", {"little": {"may": {"pods": ["delete"]}, "limited": True}})
        self.addCleanup(self.kube.sim, "POST", "rights", {})

        def delete(expected, name, **options):
            return self.call(expected, "DELETE", self.path(PODS, name), options, Authorization="Bearer little")
        self.evict(429)
        delete(422, "other")
        delete(409, self.ns, preconditions={"uid": "another"})
        self.assertNotIn("deletionTimestamp", self.ready_pod()["metadata"])
        deleted = delete(200, self.ns, preconditions={"uid": pod["metadata"]["uid"]}, gracePeriodSeconds=15)
        self.assertEqual(deleted["metadata"]["deletionGracePeriodSeconds"], 15)

    def test_quota_counts_all_pods_and_refuses_in_a_real_servers_words(self):
        limited = {**container("cdc"), "resources": {"limits": {"cpu": "700m"}}}
        self.pod([limited])
        self.call(201, "POST", self.path(QUOTAS), {"metadata": {"name": "q"}, "spec": {"hard": {"pods": "1", "limits.cpu": "1", "limits.memory": "1Gi"}}})
        refusal = self.call(403, "POST", self.path(PODS) + "?dryRun=All", {"metadata": {"name": "new"}, "spec": {"containers": [limited]}})
        self.assertEqual(refusal["message"], 'pods "new" is forbidden: exceeded quota: q, requested: limits.cpu=700m,pods=1, '
                                             "used: limits.cpu=700m,pods=1, limited: limits.cpu=1,pods=1")
        self.patch(200, self.path(QUOTAS, "q"), {"spec": {"hard": {"pods": "2"}}})
        self.new_pod()

    def test_deletion_does_not_interrupt_a_restart(self):
        self.pod([container("cdc", hook="echo hook"), container("side", hook="sleep 1")])
        self.control("side", "liveness-kill")
        self.first("prestop-begin")
        self.delete()
        self.eventually(self.is_gone, "pod is removed")
        order = self.order("started", "prestop-begin")[2:]
        self.assertEqual(order[:2], [("side", "prestop-begin"), ("side", "started")])
        self.assertCountEqual(order[2:], [("cdc", "prestop-begin"), ("side", "prestop-begin")])

    def test_new_image_restarts_its_container_alone(self):
        self.pod([container("cdc"), {**container("side", hook="echo hook"), "image": "one"}])

        def change(expected, **of_container):
            return self.call(expected, "PATCH", self.path(PODS, self.ns), {"spec": {"containers": [{"name": "side", **of_container}]}},
                             content_type="application/strategic-merge-patch+json")
        change(422, command=["true"])
        change(200, image="two")
        self.eventually(lambda: len(self.timeline("started")) == 3, "it is restarted", passing=0.25)
        self.assertEqual([event for name, event in self.order() if name == "side"],
                         ["started", "new-image", "prestop-begin", "prestop-end", "sigterm", "exited", "started"])
        statuses = self.eventually(self.ready_pod, "ready again")["status"]["containerStatuses"]
        self.assertEqual([(status["image"], status["restartCount"]) for status in statuses], [("", 0), ("two", 1)])

    def test_limited_account_makes_no_pods_and_changes_images_alone(self):
        self.template()
        self.new_pod(self.ns, app="ticdc", dry_run=False)
        self.new_pod("bare", dry_run=False)
        self.kube.sim("POST", "rights", {"little": {"may": {"pods": ["create", "patch"]}, "limited": True}})
        self.addCleanup(self.kube.sim, "POST", "rights", {})
        body = {"metadata": {"name": "new"}, "spec": {"containers": [container("cdc")]}}
        account = {"Authorization": "Bearer little"}

        def change(expected, pod, patch):
            self.call(expected, "PATCH", self.path(PODS, pod), patch, content_type="application/strategic-merge-patch+json", **account)

        def image(name):
            return {"spec": {"containers": [{"name": name, "image": "new"}]}}
        refusal = self.call(403, "GET", self.path(PODS), **account)["message"]
        self.assertEqual(refusal, f'pods is forbidden: User "little" cannot list resource "pods" in API group "" in the namespace "{self.ns}"')
        self.call(201, "POST", self.path(PODS) + "?dryRun=All", body, **account)
        self.call(422, "POST", self.path(PODS), body, **account)
        change(200, self.ns, {**image("ticdc-drain"), "metadata": {"annotations": {"drain.ticdc.dev/made-with": "t/1.3"}}})
        for patch in (image("cdc"), {"metadata": {"annotations": {"other": "1"}}}, {"metadata": {"labels": {"app": "x"}}}):
            change(422, self.ns, patch)
        change(422, "bare", image("cdc"))

    def maker(self, path, spec, **body):
        self.call(201, "POST", path, {"metadata": {"name": "m"}, "spec": spec, **body})
        self.addCleanup(self.kube.call, "PATCH", path + "/m", {"spec": {"replicas": 0}}, "application/merge-patch+json")

    def test_statefulset_has_its_pods(self):
        template = {"metadata": {"labels": {"app": "x"}}, "spec": {"containers": [container("one")], "terminationGracePeriodSeconds": 5}}
        self.maker(self.path(STATEFULSETS), {"replicas": 2, "template": template})
        self.eventually(lambda: self.names() == ["m-0", "m-1"], "both are made")
        pod = self.call(200, "GET", self.path(PODS, "m-1"))
        self.assertEqual(pod["metadata"]["labels"], {"app": "x", "apps.kubernetes.io/pod-index": "1"})
        self.assertEqual([(owner["kind"], owner["name"]) for owner in pod["metadata"]["ownerReferences"]], [("StatefulSet", "m")])
        self.patch(200, self.path(STATEFULSETS, "m"), {"spec": {"template": {"spec": {"containers": [container("two")]}}}})
        self.call(200, "DELETE", self.path(PODS, "m-0"))
        self.eventually(lambda: [c["name"] for c in self.kube.call("GET", self.path(PODS, "m-0"))[1].get("spec", {}).get("containers", [])] == ["two"],
                        "a new one comes, of the new template")
        self.patch(200, self.path(STATEFULSETS, "m"), {"spec": {"replicas": 1}})
        self.eventually(lambda: self.names() == ["m-0"], "the last one goes")

    def test_paused_cluster_makes_no_pods(self):
        kind = {"apiVersion": "core.pingcap.com/v1alpha1"}
        pod = {"metadata": {"labels": {"app": "x"}}, "spec": {"containers": [container("cdc")], "terminationGracePeriodSeconds": 5}}
        self.call(201, "POST", self.path(PINGCAP) + "/clusters", {**kind, "kind": "Cluster", "metadata": {"name": "c"}, "spec": {}})
        self.maker(self.path(PINGCAP) + "/ticdcgroups", {"replicas": 1, "cluster": {"name": "c"}, "template": {"spec": {"overlay": {"pod": pod}}}},
                   **kind, kind="TiCDCGroup")
        self.eventually(lambda: self.names() == ["m-0"], "it is made")
        self.patch(200, self.path(PINGCAP) + "/clusters/c", {"spec": {"paused": True}})
        self.call(200, "DELETE", self.path(PODS, "m-0"))
        self.eventually(lambda: self.names() == [], "it is gone")
        self.lease("some-change")
        self.assertEqual(self.names(), [])
        self.patch(200, self.path(PINGCAP) + "/clusters/c", {"spec": {"paused": False}})
        self.eventually(lambda: self.names() == ["m-0"], "it is made again")


class LifeTest(unittest.TestCase):
    """kube-sim as a process."""

    def start_pod(self, command=("sleep", "300")):
        """A kube-sim with one running pod, and the pid of its container."""
        kube = subprocess.Popen([sys.executable, "-m", "kube_sim"], cwd=Path(__file__).parent, stdout=subprocess.PIPE, text=True)
        for end in (kube.stdout.close, kube.wait, kube.kill):
            self.addCleanup(end)
        client = Client(int(re.fullmatch(r"kube-sim listening on http://127\.0\.0\.1:(\d+)\n", kube.stdout.readline())[1]))
        spec = {"containers": [{"name": "c", "command": command}]}
        client.call("POST", PODS.format(ns="d"), {"metadata": {"name": "p"}, "spec": spec})
        end = time.monotonic() + DEADLINE
        while time.monotonic() < end:
            code, pod = client.call("GET", "/sim/pods/d/p")
            if code == 200 and pod["containers"]["c"]["pid"]:
                return kube, pod["containers"]["c"]["pid"]
            time.sleep(0.005)
        self.fail("no process")

    def assert_dies(self, pid):
        end = time.monotonic() + DEADLINE
        while time.monotonic() < end:
            try:
                if ") Z " in Path(f"/proc/{pid}/stat").read_text():
                    return
            except FileNotFoundError:
                return
            time.sleep(0.005)
        self.fail(f"process {pid} outlived kube-sim")

    def test_sigterm_ends_kube_sim_and_its_children(self):
        kube, pid = self.start_pod()
        kube.terminate()
        self.assertEqual(kube.wait(DEADLINE), 0)
        self.assert_dies(pid)

    def test_sigterm_also_ends_the_child_of_a_container(self):
        pid_file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "pid"
        os.mkfifo(pid_file)  # reading it waits until the child exists
        kube, _ = self.start_pod(["sh", "-c", 'sleep 300 & echo $! >"$0"; wait', str(pid_file)])
        child = int(pid_file.read_text())
        kube.terminate()
        self.assertEqual(kube.wait(DEADLINE), 0)
        self.assert_dies(child)

    def test_children_do_not_outlive_a_killed_kube_sim(self):
        kube, pid = self.start_pod()
        kube.kill()
        kube.wait(DEADLINE)
        self.assert_dies(pid)


if __name__ == "__main__":
    unittest.main()
