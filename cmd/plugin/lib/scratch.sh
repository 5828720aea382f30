# Gives a command a temporary folder, and cleans up when the plugin exits.
#
# Sets these shared variables: background, scratch.

# Creates the folder $scratch. The plugin's exit removes it, and ends the processes in $background.
make_scratch() {
  scratch=${TMPDIR:-/tmp}/ticdc-drain.$boundary
  mkdir -m 700 "$scratch" || die "This command needs a temporary folder. Set TMPDIR."
  background=''
  trap 'end_background; rm -rf "$scratch"' EXIT
  trap 'exit 130' HUP INT PIPE TERM
}

end_background() {
  for background_pid in $background; do
    kill "$background_pid" 2>/dev/null
  done
  background=''
}
