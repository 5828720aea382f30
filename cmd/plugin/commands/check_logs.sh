# The command check-logs finds new tables whose replication began late. It needs no cluster.
#
# Sets no shared variable.

# Longer lines are cut and reported, which bounds the memory of awk.
MAX_LOG_LINE_BYTES=4000000

CHECK_LOGS=$UNIX_TIME$(cat awk/check_logs.awk)

run_check_logs() {
  refuse_rollout_options
  [ -d "$target" ] || die "Name a folder with the logs of all TiCDC pods: $plugin check-logs FOLDER"
  make_scratch
  export LC_ALL=C

  # Without its zero bytes, the UTF-16 that PowerShell writes is readable too.
  print_logs | tr -d '\000' | cut -b "1-$MAX_LOG_LINE_BYTES" |
    boundary=$boundary since=$since_option max_bytes=$MAX_LOG_LINE_BYTES spool=$scratch/starts \
      awk "$CHECK_LOGS" >"$scratch/findings"
  exit_code=$?
  sort "$scratch/findings" | cut -b 2- | checked_lines
  case $exit_code in
    0) ;;
    3) die_of_no_new_table ;;
    *)
      die "The check has NOT passed. A table also seems late if the log of its first start is" \
        "missing. So add the logs of all pods, or give --since a time that all logs cover." \
        "For the repair, see docs/operations.md#check-new-tables"
      ;;
  esac
}

# The exit code is 1, because logs of the wrong pods or hours look the same.
die_of_no_new_table() {
  die "These logs show no new table${since_option:+ from --since on}, so there was nothing to" \
    "check. If no table was created during the restart, none began late. Otherwise add the logs" \
    "of all pods for that time${since_option:+, or give --since an earlier time}."
}

# Prints the input of CHECK_LOGS, from all files in and below the folder.
print_logs() (
  CDPATH='' cd -- "$target" || exit 1
  files=$(find -L . ! -type d ! -name .DS_Store 2>/dev/null)
  find_exit_code=$?
  say "$files" | grep . | while IFS= read -r file; do
    say "$boundary file ${file#./}"
    print_log "$file" 2>/dev/null || printf '\n%s' "$boundary unreadable"
    say '' # the last line of the file may be open
  done
  [ "$find_exit_code" != 0 ] || say "$boundary end"
)

print_log() {
  [ -f "$1" ] || return 1
  case $(od -A n -N 2 -t x1 "$1" | tr -d ' \n') in
    1f8b) gzip -dc <"$1" ;;
    *) cat "$1" ;;
  esac
}
