"""The settings file, which changes while the sidecars run."""

import contextlib
import os
import re
import socket
import socketserver
import tempfile
import threading

import alarms
from claims import DRAINABLE_WITH_TLS, ONE_CHANGEFEED, Stop, cluster_of, daemon_of, is_moving
from harness import wait_for
from ports import reserve_port
from scenarios_single_moves import plain_stop
from steps import crash_daemon, frozen_moves, wait_for_next_daemon


def set_and_wait(cluster, pod, text):
    """Until this pod's sidecar has been started again with it."""
    before = daemon_of(cluster, pod)
    cluster.set_settings(text)
    wait_for_next_daemon(cluster, pod, before)


def settings_ok(cluster, pod):
    """The metric's value; None: there is none."""
    found = re.search(r"^ticdc_drain_settings_ok (.)$", cluster.ask_sidecar(pod, "/metrics"), re.MULTILINE)
    return found and found[1]


def scenario_settings_change_in_the_middle_of_a_drain():
    """Each time another daemon goes on with it, and the hook asks again."""
    with cluster_of("N1") as cluster:
        cluster.fault("freeze")
        stop = Stop(cluster).delete()
        wait_for("its drain is on", lambda: is_moving(stop))
        for level in ("debug", "info", "debug"):
            set_and_wait(cluster, stop.pod, f"log-level: {level}\n")
        stop.hold(3)
        cluster.sim("DELETE", "/sim/fault")
        stop.drained()


def scenario_wrong_settings_leave_the_old_ones():
    """Also when the sidecar dies meanwhile. What is wrong is said where people look."""
    # The grace period is the pod's own. One that a deletion shortens would end the Hold, if the hooks came before the news of it.
    with cluster_of("N1", early_allowed=True, grace=10, **ONE_CHANGEFEED) as cluster:
        stop = plain_stop(cluster)
        set_and_wait(cluster, stop.pod, "on-timeout: hold\n")
        cluster.set_settings("# as before\non-timeout: Wait\n")
        event = wait_for("an event tells it", lambda: next((event for event in cluster.events() if event["reason"] == "WrongSettings" and
                                                             event["involvedObject"]["uid"] == stop.uid), None))
        assert 'line 2: on-timeout must be Release or Hold, not "Wait"' in event["message"], event
        assert "the previous settings stay in use" in event["message"], event
        assert settings_ok(cluster, stop.pod) == "0"
        crash_daemon(cluster, stop.pod)
        cluster.fault("freeze")
        stop.delete()
        wait_for("the kubelet ends it", lambda: stop.event("sigkill") or stop.event("sigterm"))
        assert '"event":"gate_opened"' not in cluster.log_of(stop.pod)


def scenario_unknown_key_in_the_settings_blocks_no_known_key():
    """The switch arrives beside an unknown key. It outlasts a misspelling of its own key, and the daemon's crash."""
    with cluster_of("N1", early_allowed=True) as cluster:
        stop = Stop(cluster)

        def warnings_about(key):
            events = [event for event in cluster.events() if event["involvedObject"].get("uid") == stop.uid]
            return [event["message"] for event in events if event["reason"] == "WrongSettings" and key in event["message"]]

        set_and_wait(cluster, stop.pod, "newer-key: {a: [1]}\nmax-drain-seconds: 0\n")
        message, = wait_for("an event names the key", lambda: warnings_about('line 1: there is no setting "newer-key"'))
        assert "The known keys are applied" in message, message
        assert settings_ok(cluster, stop.pod) == "0"
        cluster.set_settings("max-drain-second: 90\n")
        wait_for("an event names the misspelled key", lambda: warnings_about('"max-drain-second"'))
        crash_daemon(cluster, stop.pod)
        stop.delete().undrained("SwitchedOff", "maxDrainSeconds=0")


@alarms.expect("WrongSettings")
def scenario_settings_that_lead_to_no_ticdc():
    """Nothing is wrong with their form. What has led to TiCDC still does, also for a daemon that starts again, and a drain goes on."""
    with cluster_of("N1", tls=True, password="\ufeffright", **DRAINABLE_WITH_TLS) as cluster:
        cluster.configure("auth_401", user="drainer", password="right")
        stop = Stop(cluster)
        port = cluster.reserve_port()
        for setting, words in ((f"ticdc-address: 127.0.0.1:{port}", f"the new Helm value ticdc.port (the address is 127.0.0.1:{port}), TiCDC's port refuses"),
                               ("ticdc-server-name: elsewhere.test:8300", 'ticdc-server-name "elsewhere.test:8300", TiCDC\'s certificate is not valid'),
                               ("ticdc-user: nobody", 'ticdc-user "nobody", TiCDC refuses'), ("pod-selector: app=none", '"app=none" does not select this pod')):
            before = {pod: daemon_of(cluster, pod) for pod in cluster.pods}
            set_and_wait(cluster, stop.pod, f"{setting}\nlog-level: info\n")
            wait_for(f"an event tells {words}", lambda w=words: any(
                event["reason"] == "WrongSettings" and w in event["message"] and "previous settings stay in use" in event["message"] and
                event["involvedObject"]["uid"] == stop.uid for event in cluster.events()))
            assert settings_ok(cluster, stop.pod) == "0"
            for pod, daemon in before.items():
                wait_for_next_daemon(cluster, pod, daemon)
        cluster.set_settings(f"ticdc-address: 127.0.0.1:{cluster.reserve_port()}\n")
        cluster.kube_sim("POST", f"/sim/pods/tidb/{stop.pod}/ticdc-drain/kill")  # all of it, so that it knows nothing
        wait_for("its container has ended", lambda: cluster.kube_sim("GET", f"/sim/pods/tidb/{stop.pod}")["containers"]["ticdc-drain"]["restartCount"])
        wait_for("it is ready again", lambda: cluster.is_ready(stop.pod))
        with frozen_moves(cluster):
            stop.delete()
            wait_for("its tables have left, and its drain is on", lambda: is_moving(stop))
            set_and_wait(cluster, stop.pod, f"ticdc-address: 127.0.0.1:{cluster.reserve_port()}\nlog-level: info\n")
            crash_daemon(cluster, stop.pod)
        stop.drained()


class Relay(socketserver.ThreadingTCPServer):
    """One more address of a capture."""
    allow_reuse_address = daemon_threads = True

    def __init__(self, port, capture):
        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                with socket.create_connection(capture) as upstream:
                    threading.Thread(target=copy, args=(self.request, upstream), daemon=True).start()
                    copy(upstream, self.request)

        def copy(source, to):
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    to.sendall(data)
                to.shutdown(socket.SHUT_WR)
        super().__init__(("127.0.0.1", port), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


@alarms.expect("WrongSettings")
def scenario_settings_that_lead_to_ticdc_later():
    """TiCDC answers there only when its drain is on already: then the sidecar goes over."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        path, port = os.path.join(folder, "settings.yaml"), reserve_port(stack)
        with cluster_of("N1", odd=("--settings", path)) as cluster:
            stop = Stop(cluster, cluster.pods[-1])
            wait_for("it is ready", lambda: cluster.is_ready(stop.pod))
            cluster.configure("freeze")  # so the drain outlasts the next trial of the settings
            stop.delete()
            wait_for("its drain is on", lambda: is_moving(stop))
            with open(path, "w", encoding="ascii") as out:
                out.write(f"ticdc-address: 127.0.0.1:{port}\n")
            wait_for("it is refused", lambda: settings_ok(cluster, stop.pod) == "0")
            with Relay(port, (stop.address.split(":")[0], 8300)) as relay:
                wait_for("it goes over", lambda: f'"ticdc":"127.0.0.1:{port}"' in cluster.log_of(stop.pod))
                wait_for("it holds", lambda: settings_ok(cluster, stop.pod) == "1")
                cluster.configure("freeze", enabled=False)
                stop.drained()
                relay.shutdown()


@alarms.expect("NotReady")
def scenario_pod_whose_options_and_settings_lead_to_no_ticdc():
    """Nothing has ever led there. The pod says so, which stops a rollout, and is ready once the settings are right."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        path = os.path.join(folder, "settings.yaml")
        with cluster_of("N1", odd=("--settings", path, "--ticdc-address", f"127.0.0.1:{reserve_port(stack)}")) as cluster:
            pod = cluster.pods[-1]
            wait_for("an event tells it", lambda: any(event["reason"] == "NotReady" and "no TiCDC gives a valid status" in event["message"] and
                                                      event["involvedObject"]["name"] == pod for event in cluster.events()))
            assert not cluster.can_drain(pod)
            with open(path, "w", encoding="ascii") as out:
                out.write(f"ticdc-address: {cluster.capture_of(pod)['address']}\n")
            wait_for("it can be drained", lambda: cluster.can_drain(pod))
