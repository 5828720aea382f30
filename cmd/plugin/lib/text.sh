# Prints messages, and works on words, lines and rows.
#
# Sets these shared variables: BREAK.

# Continues a message on an indented line, so that each of several commands ends its own line.
BREAK='
       '

# Prints its arguments as a line. Unlike echo, it does not interpret backslashes.
say() {
  printf '%s\n' "$*"
}

die() {
  say "$@" >&2
  exit 1
}

# quoted WORD: prints WORD so that a shell reads it back unchanged.
quoted() {
  case $1 in
    '' | *[!A-Za-z0-9_./:=@,%+-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;;
    *) printf %s "$1" ;;
  esac
}

# contains TEXT PART
contains() {
  case $1 in
    *"$2"*) return 0 ;;
    *) return 1 ;;
  esac
}

# has_word WORD LIST
has_word() {
  [ -n "$1" ] && contains " $2 " " $1 "
}

is_one_line() {
  [ "$(say "$1" | grep -c .)" = 1 ]
}

# replace_all TEXT OLD NEW: OLD and NEW are plain strings, not patterns.
replace_all() (
  rest=$1
  while contains "$rest" "$2"; do
    printf %s "${rest%%"$2"*}$3"
    rest=${rest#*"$2"}
  done
  say "$rest"
)

# read_row ROW VARIABLE...: assigns the columns of ROW.
read_row() {
  row_to_read=$1
  shift
  IFS='|' read -r "$@" <<END
$row_to_read
END
}

# prefix_messages PREFIX: puts PREFIX before each message of stdin, and not before its BREAKs.
prefix_messages() (
  sed -e '/^$/d' -e "s/^[^ ]/$1&/"
)

# has_wrong FINDINGS
has_wrong() {
  say "$1" | grep -q '^WRONG'
}
