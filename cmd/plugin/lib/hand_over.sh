# Loads ticdc-drain-merge.sh, and hands a command over to it.
#
# Sets no shared variable.

source_merge_file() {
  this_file=$(readlink -f "$0" || say "$0") # plugin managers install a link
  merge_file=$(dirname "$this_file")/ticdc-drain-merge.sh
  if [ ! -r "$merge_file" ]; then
    die "$merge_file is missing, and this command needs it. Copy it there from the folder cmd/" \
      "of the chart or of a checkout. Both files of the plugin must have the same version."
  fi
  . "$merge_file"
}

# Lets ticdc-drain-merge.sh carry out the command. Does not return.
hand_over() {
  source_merge_file
  "old_$command"
  exit
}
