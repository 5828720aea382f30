"""The whole command, with a fake PD and a simulated TiCDC. Each end is also checked for leftovers and passwords."""

import dataclasses
import re
import shutil
import signal
from xml.etree import ElementTree

from servers import SECRET, write_option_file
from waiting import expect

_RESTARTING = "deleted, and Ready again"


def expect_processes_were_seen(command, *programs):
    """Otherwise the search for processes that are left would prove nothing."""
    for program in programs:
        assert any(program in text for text in command.processes_seen), f"no {program} was seen"


# ---- whole runs

def test_a_healthy_run_through_make_passes_with_a_table_a_csv_line_and_a_picture(command):
    command.start(through_make=True, DOWNSTREAM="")
    command.expect_end(0, "That takes about", "Run 1 of 1: ticdc-drain", "passed its self-test", "PASSED")
    run, = command.runs()
    expect("the run", (run.verdict, run.architecture, run.ticdc, run.lost, run.duplicates),
           ("passed", "classic", "v8.5.0", 0, 0))
    expect("the reports", [report.partition("/")[0] for report in run.reports], ["Drained"] * 3)
    assert run.rows > 120 and 0 < run.worst_delay_s < run.restart_s, run
    assert all(deletion < sigterm for deletion, sigterm in zip(run.deletions_s, run.sigterms_s, strict=True)), run
    assert re.search(r"(?m)^side +runs +worst delay.*\nticdc-drain +1 +[\d.]+ +\d+ +0 +\d+ +0 +3 Drained$",
                     command.said())
    labels = ElementTree.parse(command.out / "restart.svg").getroot().itertext()
    assert any(label.startswith("with ticdc-drain: at worst") for label in labels)
    expect("the databases of the check and the run", len(command.created_databases("UPSTREAM")), 2)
    expect_processes_were_seen(command, "mariadbd", "kube_sim", "fake_cdc.py", "ticdc-drain-sidecar")


def test_a_lost_row_fails_a_run_with_sidecars_and_its_logs_are_kept(command):
    command.pd.lost_row = 4  # the writer never changes this row
    command.start(NEWARCH=1)
    command.expect_end(1, "FAILED 1 of 1 runs", "TiCDC's logs are in")
    run, = command.runs()
    expect("the run", (run.verdict, run.architecture, run.missing, run.stale, run.extra, run.damaged, run.unmarked),
           ("failed", "new", 1, 0, 0, 1, 1))
    assert run.return_s > run.restart_s and run.hung == 0, run
    assert any(path.stat().st_size for path in command.out.glob("logs/*/*ticdc-drain*"))
    expect("the databases of the check and the run", len(command.created_databases("DOWNSTREAM")), 2)
    assert "bench-0 writes to mysql://" in (command.folder / "ticdc.log").read_text()


def test_a_lost_row_with_the_curl_loop_is_only_a_figure(command):
    command.pd.lost_row = 4
    command.start(SIDES="curl-loop")
    command.expect_end(0, "PASSED")
    run, = command.runs()
    expect("the run", (run.side, run.verdict, run.lost, run.reports), ("curl-loop", "passed", 1, []))
    assert not any("ticdc-drain-sidecar" in text for text in command.processes_seen)


def test_ctrl_c_in_the_middle_of_a_restart_leaves_nothing(command):
    command.start(NEWARCH=1)
    command.wait_until_it_says(_RESTARTING)
    assert command.pd.keys > command.pd.foreign_keys and command.pd.safepoints > command.pd.foreign_safepoints
    command.press_ctrl_c()
    command.expect_end(130, "Interrupted.", seconds=60)
    assert command.said().count(_RESTARTING) < 3
    expect("the databases of the check and the run", len(command.created_databases("DOWNSTREAM")), 2)
    expect_processes_were_seen(command, "kube_sim", "fake_cdc.py", "ticdc-drain-sidecar")


def test_ctrl_c_in_the_first_checks_ends_its_mariadb(command):
    command.start(DOWNSTREAM="")
    command.wait_until_it_says("That takes about")
    command.press_ctrl_c()
    command.expect_end(130, "Interrupted.", seconds=60)


# ---- other changefeeds

def expect_nothing_was_created(command):
    expect("what was created", (command.created_databases("UPSTREAM"), command.pd.captures), (set(), {}))


def test_other_changefeeds_are_named_and_nothing_is_created(command):
    command.pd.add_foreign_keys("/tidb/cdc/changefeed/info/a", "/tidb/cdc/shop/default/changefeed/info/orders",
                                *(f"/tidb/cdc/default/keyspace/changefeed/info/{name}" for name in "bcd"))
    for value in ("", "0"):
        command.start(YES=value)
        command.expect_message("default/a of the cluster default, default/orders of the cluster shop, keyspace/b",
                               "and 2 more", "YES=1")
    command.start(YES="no")
    command.expect_message("YES=no is not 0 or 1")
    expect_nothing_was_created(command)


def test_with_yes_it_runs_beside_other_changefeeds(command):
    command.pd.add_foreign_keys("/tidb/cdc/default/default/changefeed/info/orders")
    command.start(through_make=True, YES=1)
    command.wait_until_it_says("Run 1 of 1")
    command.press_ctrl_c()
    command.expect_end(-signal.SIGINT, "Interrupted.", seconds=60)


def test_a_failed_list_of_other_changefeeds_is_not_taken_for_none(command):
    route = command.pd.route
    for response in (None, {}, [], {"error": "etcdserver: no leader"}, {"header": {"revision": "1"}, "count": "2"},
                     {"header": {"revision": "1"}, "count": "1", "kvs": [{}]}):
        command.pd.route = lambda method, path, body: response if body.get("keys_only") else route(method, path, body)
        command.start()
        command.expect_message("does not tell whether it has other changefeeds")
    expect_nothing_was_created(command)


# ---- a wrong setup

def test_a_missing_variable_is_named_with_the_usage(command):
    command.start(PD="")
    command.expect_message("Give PD.")
    assert "usage: make bench-restart" in command.said(), command.said()


def test_a_wrong_cdc_path_is_named(command):
    command.start(CDC=command.folder / "absent")
    command.expect_message(f"CDC={command.folder}/absent is not an executable file")


def test_a_wrong_pd_port_is_named(command):
    address = f"127.0.0.1:{command.closed_port()}"
    command.start(PD=address)
    command.expect_message(f"PD={address} does not respond")


def test_a_sql_port_as_pd_is_named_without_its_bytes(command):
    address = f"127.0.0.1:{command.logins['UPSTREAM'].port}"
    command.start(PD=address)
    command.expect_message(f"PD={address} ", "the response is not HTTP", "2379")
    assert command.said().replace("\n", "").isprintable()


def test_a_pd_that_could_not_remove_keys_is_refused(command):
    command.pd.has_gateway = False
    command.start()
    command.expect_message("would not let the measurement clean up", "enable-grpc-gateway")


def test_a_wrong_sql_port_is_named(command):
    login = dataclasses.replace(command.logins["UPSTREAM"], port=command.closed_port())
    write_option_file(command.variables["UPSTREAM"], login)
    command.start()
    command.expect_message("UPSTREAM: ", "Can't connect", "Check the host, port")


def test_a_wrong_password_is_named_but_not_shown(command):
    write_option_file(command.variables["DOWNSTREAM"], command.logins["DOWNSTREAM"], f"password={SECRET}-wrong")
    command.start()
    command.expect_message("DOWNSTREAM: ", "Access denied", "password")


def test_a_missing_right_is_named(command):
    command.use_new_user("UPSTREAM", without="UPDATE")
    command.start()
    command.expect_message("UPSTREAM: ", "UPDATE command denied", "The user needs")
    assert command.created_databases("UPSTREAM")


def test_the_first_checks_name_a_missing_right_to_alter(command):
    command.use_new_user("UPSTREAM", without="ALTER")
    command.start()
    command.expect_message("UPSTREAM: ", "ALTER command denied", "The user needs")


def test_the_first_checks_build_no_index(command):
    command.start()
    command.wait_until_it_says("Run 1 of 1")
    command.press_ctrl_c()
    command.expect_end(130, "Interrupted.", seconds=60)
    for name in ("UPSTREAM", "DOWNSTREAM"):
        statements = "\n".join(command.statements(name))
        assert "ALTER TABLE" in statements, statements
        assert not re.search(r"(?i)(ADD|CREATE) (INDEX|KEY|UNIQUE)", statements), statements


def test_a_database_is_dropped_when_the_other_side_refuses_its_own(command):
    command.use_new_user("DOWNSTREAM", without="CREATE")
    command.start()
    command.expect_message("DOWNSTREAM: ", "The user needs CREATE")
    assert command.created_databases("UPSTREAM")


def test_without_the_right_to_drop_nothing_is_created(command):
    command.use_new_user("DOWNSTREAM", without="DROP")
    command.start()
    command.expect_message("DOWNSTREAM: ", "The user needs", "DROP")
    expect("the databases", command.created_databases("UPSTREAM") | command.created_databases("DOWNSTREAM"), set())


def test_a_missing_client_is_named(command):
    (command.folder / "bin/mariadb").unlink()
    command.path = f"{command.folder}/bin"
    for name in ("sh", "awk", "grep", "head", "sed", "tr", "wc"):
        (command.folder / "bin" / name).symlink_to(shutil.which(name))
    command.start()
    command.expect_message("my_print_defaults is missing", "mariadb-client-core")
    (command.folder / "bin/my_print_defaults").symlink_to(shutil.which("my_print_defaults"))
    command.start()
    command.expect_message("Neither the program mariadb nor mysql", "mariadb-client-core")


def test_a_cdc_that_rejects_newarch_is_quoted(command):
    command.use_cdc("old")
    command.start(NEWARCH=1)
    command.expect_message("unknown flag: --newarch", "leave out NEWARCH=1")


def test_a_cdc_of_the_other_architecture_is_named(command):
    command.use_cdc("new")
    command.start()
    command.expect_message("runs the new architecture", "add NEWARCH=1")


def test_the_upstream_is_refused_as_the_downstream(command):
    command.start(DOWNSTREAM=command.variables["UPSTREAM"])
    command.expect_message("DOWNSTREAM gets the upstream's rows by another way")


def test_a_wrong_case_is_named_with_the_right_ones(command):
    command.start(CASE="sick")
    command.expect_message("CASE=sick is no case", "healthy", "changefeed-hangs")
