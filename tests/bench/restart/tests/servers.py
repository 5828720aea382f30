"""The two MariaDB servers that all tests share. Each logs its statements, which tells whose database is whose."""

import dataclasses
import re
import secrets

from mariadb import mariadb
from sql import run_sql

SECRET = "s3cr3t"  # a part of the password that no quoting changes
PASSWORD = f"""{SECRET} it's "a" #1 $HOME \\n"""
PASSWORD_LINE = rf'''password="{SECRET} it's \"a\" #1 $HOME \\n"'''
RIGHTS = ("CREATE", "DROP", "ALTER", "INDEX", "SELECT", "INSERT", "UPDATE", "DELETE")
DDL_NOTES = "tidb_cdc.ddl_ts_v1"


def start_servers(stack):
    """Returns logins with all rights, of the upstream and the downstream."""
    upstream, downstream = (stack.enter_context(mariadb(name)) for name in ("UPSTREAM", "DOWNSTREAM"))
    for server in (upstream, downstream):
        run_sql(server, "SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1")
    run_sql(downstream, f"CREATE DATABASE tidb_cdc; CREATE TABLE {DDL_NOTES} (ticdc_cluster_id VARCHAR(255)); "
                        f"INSERT INTO {DDL_NOTES} VALUES ('default')")
    return upstream, downstream


def new_user(server, rights=RIGHTS):
    """Returns a login with PASSWORD, and with these rights on the databases of the measurement and of TiCDC."""
    user = f"u{secrets.token_hex(6)}"
    literal = PASSWORD.replace("\\", "\\\\").replace("'", "''")
    run_sql(server, f"CREATE USER {user} IDENTIFIED BY '{literal}'; "
                    f"GRANT {', '.join(rights)} ON `ticdc_drain_bench_%`.* TO {user}; "
                    f"GRANT SELECT, INSERT, DELETE ON tidb_cdc.* TO {user}")
    return dataclasses.replace(server, user=user, password=PASSWORD)


def write_option_file(path, login, password_line=PASSWORD_LINE):
    """Writes it as a user would, without the code under test."""
    path.write_text(f"[client]\nhost={login.host}\nport={login.port}\nuser={login.user}\n{password_line}\n")
    return path


def as_ticdc(server, port, password):
    """Returns a login at the proxy. Unlike TiCDC, MariaDB's client would take TLS where a server offers it."""
    return dataclasses.replace(server, port=port, password=password, security=("skip-ssl",))


def statements_of(server, user):
    rows = run_sql(server, f"SELECT argument FROM mysql.general_log WHERE user_host LIKE '{user}[%' "
                           "AND command_type = 'Query'")
    return [statement for statement, in rows]


def databases_created_by(server, user):
    """Returns the names in the user's CREATE DATABASE statements, whether they succeeded or not."""
    statements = run_sql(server, f"SELECT argument FROM mysql.general_log WHERE user_host LIKE '{user}[%' "
                                 "AND argument LIKE 'CREATE DATABASE%'")
    return {re.search(r"\w+$", statement)[0] for statement, in statements}


def databases(server):
    return {name for name, in run_sql(server, "SHOW DATABASES")}
