#!/bin/sh
# Prints the client's options in an option file, for `make trial` and `make bench-restart`.
#
#     print_options.sh VARIABLE FILE [GROUP...]
#
# Each line is NAME or NAME=VALUE. Names are in lower case, with "-" for "_", and values have no
# quotes or escapes. The groups are [client], [mysql] and each GROUP. If the file is unusable, the
# exit code is 2, and a message that begins with VARIABLE has the fix. It never quotes an option,
# which could be the password.
#
# my_print_defaults, which comes with MySQL and MariaDB, parses the file. This script adds what that
# program lacks: it names a wrong encoding, and it refuses an include that would be skipped, because
# the client would then log in with other values.
set -u
export LC_ALL=C

variable=$1
file=$2
shift 2

BOM=$(printf '\357\273\277')
INCLUDE_DEPTH_MAX=10
FORM='the lines [client], host=HOST, port=PORT, user=USER and password="PASSWORD"'

die() {
  printf '%s: %s\n' "$variable" "$*" >&2
  exit 2
}

# Prints the file with Unix line ends, and without UTF-8's byte order marks.
plain_lines() {
  awk -v mark="^$BOM" '{ sub(mark, ""); sub(/\r$/, ""); gsub(/\r/, "\n"); print }' <"$1"
}

# check_file FILE DEPTH: also checks the files that it includes.
check_file() (
  if [ ! -f "$1" ] || [ ! -r "$1" ]; then
    case $2:$1 in
      0:*[:@=]* | 0:-* | 0:*' -'*) shown='its value, which may hold a password,' ;;
      *) shown="\"$1\"" ;;
    esac
    die "$shown is not a readable file. Give the full path of a file with $FORM."
  fi
  if [ "$(tr -cd '\000' <"$1" | wc -c)" -gt 0 ]; then
    die "\"$1\" has NUL bytes, as UTF-16 and UTF-32 do. Save it as UTF-8."
  fi
  [ "$2" = 0 ] || check_included_file "$1" "$2"
  variable="${variable%%:*}: !include in \"$1\""
  plain_lines "$1" | sed -n 's/^[[:space:]]*!//p' | while read -r directive path; do
    case $directive in
      include) check_file "$path" $(($2 + 1)) || exit ;;
      includedir)
        for each in "$path"/.*.cnf "$path"/*.cnf; do
          [ ! -e "$each" ] || check_file "$each" $(($2 + 1)) || exit
        done
        ;;
      *) die "a line with \"!\" is wrong. Write !include FILE or !includedir FOLDER." ;;
    esac
  done
)

# check_included_file FILE DEPTH: my_print_defaults opens this file itself, so it gets no plain lines.
check_included_file() {
  if [ "$2" -gt "$INCLUDE_DEPTH_MAX" ]; then
    die "the includes are over $INCLUDE_DEPTH_MAX deep. Check that no file includes itself."
  fi
  if grep -q "^$BOM" <"$1"; then
    die "\"$1\" has a byte order mark. Save it as UTF-8 without a BOM."
  fi
  if grep -q "$(printf '\r')[[:alpha:]]" <"$1"; then
    die "\"$1\" ends its lines with CR alone. Save it with Unix line ends."
  fi
  # MariaDB takes the last character of such a line for its line break.
  if [ -n "$(tail -c 1 <"$1")" ] && tail -n 1 <"$1" | grep -q '^[[:space:]]*!'; then
    die "\"$1\" ends with an include. Add a line break after it."
  fi
}

# The login file, ~/.mylogin.cnf, would override the option file. Without --show, MySQL hides the
# password. MariaDB lacks that option, and warns of it.
print_defaults() {
  plain_lines "$file" | MYSQL_TEST_LOGIN_FILE=/nonexistent \
    my_print_defaults --defaults-file=/dev/stdin --loose-show client mysql "$@"
}

check_file "$file" 0 || exit
command -v my_print_defaults >/dev/null ||
  die "the program my_print_defaults is missing. Debian's package is mariadb-client-core." \
    "MySQL has it in the package of its client or of its server."

# A fault in an included file shows only in the messages, and not in the exit code.
problem=$(print_defaults "$@" 2>&1 >/dev/null | grep -v -e --loose-show | head -n 1 | tr -d '\007')
case $problem in
  '') ;;
  *'without preceding group'*) fix='Put [client] above the first option' ;;
  *'group definition'*) fix='Write a group like [client]' ;;
  *'orld-writable'*) fix='Run chmod 600 on that file' ;;
  *) fix='Correct that' ;;
esac
[ -z "$problem" ] ||
  die "\"$file\" cannot be used: $(printf '%s\n' "${problem%.}" | sed 's|:* /dev/stdin||'). $fix."

options=$(print_defaults "$@" 2>/dev/null) || die "my_print_defaults has failed to read \"$file\"."
if printf %s "$options" | grep -Eqv '^--[[:alnum:]_-]+(=|$)'; then
  die "\"$file\" has an option that is not NAME=VALUE, or a value with \\n. Write \"=\" after" \
    "each name, and \\\\ for a backslash."
fi

# MySQL's client would ignore Port=, and connect to the default port.
printf %s "$options" | awk -F = '{
  name = tolower(substr($1, 3))
  gsub(/_/, "-", name)
  print name substr($0, length($1) + 1)
}'
