"""Option files, as editors and users write them."""

from option_file import Login, read_login
from servers import PASSWORD, SECRET, new_user, write_option_file
from sql import run_sql
from targets import Unusable
from waiting import expect

GOOD = f"[client]\nhost=tidb\nport=4001\nuser=me\npassword={SECRET}\n"
LOGIN = Login("UPSTREAM", "tidb", 4001, "me", SECRET)


def read(folder, text, encoding="utf-8"):
    (folder / "up.cnf").write_bytes(text.encode(encoding))
    return read_login("UPSTREAM", str(folder / "up.cnf"))


def expect_refusal(words, function, *arguments):
    """No message has the password."""
    try:
        message = f"no refusal, but {function(*arguments)}"
    except Unusable as error:
        message = str(error)
    assert message.startswith("UPSTREAM: ") and words in message and SECRET not in message, message


def test_a_bom_and_line_ends_change_nothing(folder):
    for text in (GOOD, GOOD.replace("\n", "\r\n"), GOOD.replace("\n", "\r"), GOOD.rstrip()):
        for encoding in ("utf-8", "utf-8-sig"):
            expect(encoding, read(folder, text, encoding), LOGIN)


def test_quotes_comments_and_escapes_are_read_as_the_client_does(folder):
    passwords = {"a b": "a b", "  a  ": "a", "a # comment": "a", "a#b": "a", "a=b": "a=b", "$a": "$a", "": "",
                 '"a#b"': "a#b", "'a#b' # comment": "a#b", '" a "': " a ", '"it\'s"': "it's", '""': "",
                 r'"a\"b"': 'a"b', r"a\\b": "a\\b", r"a\sb\t": "a b\t", r"a\qb": r"a\qb", r'"a\\"': "a\\",
                 "it's#1": "it's#1", 'a"b#c"': 'a"b#c"', '"a"b"': 'a"b'}
    for written, meant in passwords.items():
        expect(written, read(folder, f"{GOOD}password = {written}\n").password, meant)


def test_names_are_read_in_any_case_and_values_keep_theirs(folder):
    login = read(folder, "[Client]\nHOST=TiDB\nPort=4001\nUser=Me\npassword=old\nPassword=New\nSSL_CA=/CA.pem\n")
    expect("the login", login, Login("UPSTREAM", "TiDB", 4001, "Me", "New", ('ssl-ca="/CA.pem"',)))


def test_a_loose_port_counts(folder):
    expect("the login", read(folder, GOOD.replace("port", "loose_port")), LOGIN)


def test_a_line_that_is_no_option_is_refused(folder):
    for line in ("port: 4000", "port 4000", f"password {SECRET}", rf"password=a\n{SECRET}"):
        expect_refusal("not NAME=VALUE", read, folder, f"{GOOD}{line}\n")


def test_a_bom_between_two_joined_files_changes_nothing(folder):
    expect("the login", read(folder, f"\ufeff[mysqld]\nport=1\n\ufeff{GOOD}"), LOGIN)


def test_an_encoding_that_cannot_be_read_is_named(folder):
    for encoding in ("utf-16", "utf-16-le", "utf-16-be", "utf-32"):
        expect_refusal("Save it as UTF-8", read, folder, GOOD, encoding)


def test_an_include_is_followed_in_its_place(folder):
    (folder / "more").mkdir()
    (folder / "more/login.cnf").write_text(GOOD.replace("4001", "1") + "[mysqld]\n")
    (folder / "more/notes.txt").write_text("[client]\nuser=other\n")
    for line in (f"!include {folder}/more/login.cnf", f" \t! includedir {folder}/more\r"):
        expect("the login", read(folder, f"[client]\nuser=other\n{line}\nport=4001\n"), LOGIN)


def test_an_include_that_fails_is_named(folder):
    expect_refusal("!include in", read, folder, f"{GOOD}!include {folder}/absent.cnf")
    expect_refusal(f"{folder}/absent", read, folder, f"{GOOD}!includedir {folder}/absent")
    expect_refusal("includes itself", read, folder, f"{GOOD}!includedir {folder}\n")


def test_an_included_file_that_would_be_skipped_is_named(folder):
    inner = folder / "inner"
    for text, encoding, words in ((GOOD, "utf-8-sig", "without a BOM"), (GOOD, "utf-16", "Save it as UTF-8"),
                                  (GOOD.replace("\n", "\r"), "utf-8", "Unix line ends"),
                                  (f"!include {folder}/absent\n", "utf-8", "not a readable file"),
                                  (f"!include {folder}/login", "utf-8", "Add a line break")):
        inner.write_text(text, encoding)
        expect_refusal(words, read, folder, f"{GOOD}!include {inner}")
    inner.write_text(GOOD)
    inner.chmod(0o666)
    expect_refusal("chmod 600", read, folder, f"{GOOD}!include {inner}")


def test_an_include_may_include_and_may_be_the_last_line(folder):
    (folder / "login").write_text(GOOD, newline="\r\n")
    (folder / "inner").write_text(f"!include {folder}/login\n", newline="\r\n")
    expect("the login", read(folder, f"!include {folder}/inner"), LOGIN)


def test_an_option_before_any_group_is_named(folder):
    """An included file does not inherit the group in which it is included."""
    (folder / "more").mkdir()
    inner = folder / "more/pw.cnf"
    inner.write_text(f"# a comment\npassword={SECRET}\nport=4000\n")
    for line in (f"!include {inner}", f"!includedir {inner.parent}"):
        expect_refusal(f"{inner} at line", read, folder, f"{GOOD}{line}\n")
    expect_refusal("Put [client]", read, folder, f"password={SECRET}\n{GOOD}")
    inner.write_text(f"# a comment\n\n; another\n{GOOD}")
    expect("the login", read(folder, f"!include {inner}\n"), LOGIN)


def test_a_misspelled_include_or_group_is_named(folder):
    for line in (f"!inlcude {SECRET}", "!include/pw.cnf", "!INCLUDE /pw.cnf"):
        expect_refusal("!include FILE", read, folder, f"{GOOD}{line}\n")
    for line in ("!include", "!includedir "):
        expect_refusal("!include", read, folder, f"{GOOD}{line}\n")
    expect_refusal("like [client]", read, folder, f"{GOOD}[mysqld]\n[client\nport=4000\n")


def test_a_comment_or_a_value_is_no_include(folder):
    expect("the password", read(folder, f"{GOOD}# !include a.cnf\npassword=!include\n").password, "!include")


def test_other_groups_and_comments_are_ignored(folder):
    text = f"{GOOD}# user=a\n; user=b\n[mysqld]\nport=1\n[mysqldump]\nuser=c\n"
    expect("the login", read(folder, text), LOGIN)
    expect("the user of [mysql]", read(folder, f"{text}[MySQL]\nuser=d\n").user, "d")


def test_the_port_and_the_password_may_be_left_out(folder):
    expect("the login", read(folder, "[client]\nhost=tidb\nuser=me\n"), Login("UPSTREAM", "tidb", 3306, "me", ""))


def test_only_options_of_security_reach_the_client(folder):
    text = read(folder, f"{GOOD}ssl_ca=/ca.pem\nskip-ssl\nverbose\nsafe-updates\n").option_file()
    assert 'ssl-ca="/ca.pem"\nskip-ssl\n' in text and "verbose" not in text and "safe-updates" not in text, text


def test_the_check_of_the_certificate_is_skipped_only_on_loopback(folder):
    skips = {"127.0.0.1": True, "127.8.0.3": True, "::1": True, "localhost": True,
             "tidb": False, "10.0.0.1": False, "127.0.0.1.example.com": False, "localhost.example.com": False}
    for host, is_skipped in skips.items():
        text = read(folder, f"{GOOD}host={host}\n").option_file()
        expect(host, "ssl-verify-server-cert" in text, is_skipped)


def test_a_missing_host_or_user_is_named(folder):
    expect_refusal("names no host", read, folder, GOOD.replace("host=tidb\n", ""))
    expect_refusal("names no host", read, folder, GOOD.replace("[client]", "[tidb]"))
    expect_refusal("names no user", read, folder, GOOD.replace("user=me", 'user=""'))


def test_a_bad_port_is_named_but_not_shown(folder):
    for port in ("0", "65536", "-1", "40 00", "४०००", SECRET):
        expect_refusal("is not a number from 1 to 65535", read, folder, f"{GOOD}port={port}\n")


def test_an_unreadable_file_is_named(folder):
    for path in (folder / "absent.cnf", folder):
        expect_refusal("is not a readable file", read_login, "UPSTREAM", str(path))


def test_a_login_in_the_place_of_a_path_is_not_shown():
    for value in (f"mysql://me:{SECRET}@tidb", f"-ume -p{SECRET}", f"mysql -p{SECRET}", f"password={SECRET}"):
        expect_refusal("may hold a password", read_login, "UPSTREAM", value)


def test_a_printed_login_has_no_password():
    assert SECRET not in f"{LOGIN} {LOGIN!r}"


def test_a_password_with_quotes_spaces_a_hash_a_dollar_and_a_backslash_logs_in(folder, database):
    user = new_user(database.upstream)
    login = read_login("UPSTREAM", str(write_option_file(folder / "up.cnf", user)))
    expect("the password", login.password, PASSWORD)
    expect("the user", run_sql(login, "SELECT CURRENT_USER()"), [[f"{user.user}@%"]])
