# Loads the notes that the command replay leaves in the Lease of its TiCDC cluster.
#
# Sets these shared variables: release.

# Prints the rows that awk/replays.awk reads. It prints nothing if no replay is noted, or if
# load_leases could not read the Leases, of which report_noted_pauses tells.
noted_replays() (
  say "$leases" | grep -q '^replay|' || return 0
  say "$leases"
  for release in $(names_of "$(rows release)"); do
    settings=$(read_settings 2>/dev/null)
    cluster=$(checked name "$(say "$settings" | print_setting cluster)")
    pod_selector=$(checked text "$(say "$settings" | print_setting pod-selector)")
    say "release|${cluster:+ticdc-drain-$cluster}|$pod_selector"
  done
)

# print_setting KEY: prints its value in the settings on stdin, NOT checked.
print_setting() {
  sed -n "s/^$1: *//p" | tr -d "\"'\r"
}
