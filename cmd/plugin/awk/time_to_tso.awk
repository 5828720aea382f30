# Prints the TSO for $value, which is a TSO or a time with its zone. It needs unix_time.awk.
# For any other value, it prints the problem and its fix, and exits with 1.
#
# The option --from of the program takes these times too.

function refuse(problem) {
  print problem
  exit 1
}

function days_of(year, month) {
  if (month == 2)
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28
  return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31
}

function exists(timestamp,    part) {
  split(timestamp, part, /[-T:Z]/)
  if (part[2] < 1 || part[2] > 12 || part[3] < 1 || part[3] > days_of(part[1], part[2] + 0))
    return 0
  return part[4] < 24 && part[5] < 60 && part[6] < 60
}

function offset_seconds(zone,    hours, minutes) {
  if (zone ~ /^[Zz]$/)
    return 0
  hours = substr(zone, 2, 2) + 0
  minutes = substr(zone, length(zone) - 1) + 0
  if (hours > 23 || minutes > 59)
    refuse("has an impossible time zone. Write it as Z, or as an offset such as +08:00.")
  return (zone ~ /^-/ ? -60 : 60) * (hours * 60 + minutes)
}

function unix_ms(text,    timestamp, zone, fraction, milliseconds) {
  timestamp = substr(text, 1, 10) "T" substr(text, 12, 8) "Z"
  zone = substr(text, 20)
  if (match(zone, /^[.][0-9]+/)) {
    fraction = substr(zone, 2, RLENGTH - 1)
    zone = substr(zone, RLENGTH + 1)
  }
  if (!exists(timestamp))
    refuse("is an impossible date or time. Write it as in " EXAMPLE ".")
  if (zone == "")
    refuse("has no time zone. Add Z for UTC, or an offset such as +08:00.")
  # BusyBox reads a number with a leading zero as octal, hence the leading 1.
  milliseconds = ("1" substr(fraction "000", 1, 3)) - 1000
  return (unix_time(timestamp) - offset_seconds(zone)) * 1000 + milliseconds
}

BEGIN {
  EXAMPLE = "2027-01-02T03:04:05Z"
  TWO = "[0-9][0-9]"
  TIME = "^" TWO TWO "-" TWO "-" TWO "[Tt ]" TWO ":" TWO ":" TWO "([.][0-9]+)?" \
    "([Zz]|[-+]" TWO ":?" TWO ")?$"
  # A TSO has 46 bits for the time. Its factor is a power of two, so the product is exact in awk.
  TSOS_PER_MS = 262144
  END_MS = 70368744177664

  value = ENVIRON["value"] ""
  if (value ~ /^[1-9][0-9]*$/ && length(value) == 18) {
    print value
    exit
  }
  if (value !~ TIME)
    refuse("is neither a TSO, which has 18 digits, nor a time such as " EXAMPLE ".")
  ms = unix_ms(value)
  if (ms <= 0 || ms >= END_MS)
    refuse("is outside of the years that a TSO can have. Check its year.")
  printf "%.0f\n", ms * TSOS_PER_MS
}
