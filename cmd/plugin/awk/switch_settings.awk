# This awk program switches the settings off or on, and keeps all other lines as they are. It fails
# unless each setting begins its line with NAME:, and the limit has only that line. Other names and
# values can have any form, because a sidecar skips the keys that it does not know.
# The variable position is off or on, and mark begins the comment that keeps the former limit.

/^(---|[.][.][.]|[{][}])[ \t\r]*$/ { next }
{
  is_comment = /^[ \t\r]*(#.*)?$/
  is_key = /^[A-Za-z0-9_.-]+:([ \t\r].*)?$/
  if (is_key)
    is_in_other_key = !/^max-drain-seconds:/
  continues_other_key = is_in_other_key && /^( |- )/
  if (!is_comment && !is_key && !continues_other_key)
    exit 1
}
{ lines[++count] = $0 }
index($0, mark) == 1 { former = count }
END {
  for (i = 1; i <= count; i++) {
    if (lines[i] ~ /^max-drain-seconds:/) {
      if (position == "off" && lines[i] ~ /^[^#]*[1-9]/)
        print mark lines[i]
    } else if (index(lines[i], mark) != 1) {
      print lines[i]
    } else if (position == "on" && i == former) {
      print substr(lines[i], length(mark) + 1)
    }
  }
  if (position == "off")
    print "max-drain-seconds: 0"
}
