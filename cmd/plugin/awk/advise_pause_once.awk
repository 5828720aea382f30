# Adds the command $pause, which pauses $subject, to the first sentence that names the safe order.
# Of the later such sentences, it drops $own and each repeated one. The sentence $exception follows
# only the first, even if a sidecar has written that.

BEGIN { SENTENCE = "[A-Z][^.]*[(]?docs/operations[.]md#the-safe-order[)]?([.] ?|$)" }

function without_exception(text,    start) {
  while ((start = index(text, " " ENVIRON["exception"])))
    text = substr(text, 1, start - 1) substr(text, start + 1 + length(ENVIRON["exception"]))
  return text
}

{
  line = ""
  for (rest = without_exception($0); match(rest, SENTENCE); rest = substr(rest, RSTART + RLENGTH)) {
    line = line substr(rest, 1, RSTART - 1)
    sentence = substr(rest, RSTART, RLENGTH)
    sub(/[.]? ?$/, ".", sentence)
    if (!mentions++)
      line = line sentence " " ENVIRON["exception"] " "
    else if (!(sentence in seen || sentence == ENVIRON["own"]))
      line = line sentence " "
    seen[sentence] = 1
  }
  line = line rest
  sub(/ $/, "", line)
  # The command must end a line, and precede any command that stops a pod.
  if (mentions && !has_command++) {
    advice = "To pause " ENVIRON["subject"] ": " ENVIRON["pause"]
    if (rest == "")
      line = line " " advice
    else
      print "The next line advises a pause. " advice
  }
  if (line != "")
    print line
}
