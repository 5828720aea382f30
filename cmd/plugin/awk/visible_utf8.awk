# Replaces each character that is not visible UTF-8 with a question mark. It needs LC_ALL=C.
#
# Invalid bytes, controls, direction overrides and characters without a width are not visible.

BEGIN {
  TAIL = "[\200-\277]"
  # The valid sequences from U+0080 to U+3FFFF. The later planes have no letters.
  CHARACTER = "^([\302-\337]|\340[\240-\277]|[\341-\354\356\357]" TAIL "|\355[\200-\237]" \
    "|\360[\220-\277]" TAIL ")" TAIL
  # U+0080 to U+00A0, U+00AD, U+061C, U+180E, U+2000 to U+200F, U+2028 to U+202F, U+205F to U+206F,
  # U+FEFF, and U+FFF9 to U+FFFB.
  INVISIBLE = "^(\302[\200-\240\255]|\330\234|\341\240\216|\342\200[\200-\217\250-\257]" \
    "|\342\201[\237-\257]|\357\273\277|\357\277[\271-\273])"
}

{
  line = ""
  for (rest = $0; match(rest, /[^ -~]/); rest = substr(rest, bytes + 1)) {
    line = line substr(rest, 1, RSTART - 1)
    rest = substr(rest, RSTART)
    bytes = match(rest, CHARACTER) ? RLENGTH : 1
    line = line (bytes > 1 && rest !~ INVISIBLE ? substr(rest, 1, bytes) : "?")
  }
  print line rest
}
