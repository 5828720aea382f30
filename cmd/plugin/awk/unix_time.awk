# This awk function returns the Unix time of a UTC timestamp, or "" for any other text.

function unix_time(timestamp,    part, year, leap_days, day_of_year, days) {
  if (split(timestamp, part, /[-T:Z]/) != 7)
    return ""
  year = part[2] < 3 ? part[1] - 1 : part[1] # counted from March, so that a leap day comes last
  leap_days = int(year / 4) - int(year / 100) + int(year / 400)
  day_of_year = int((153 * ((part[2] + 9) % 12) + 2) / 5) + part[3]
  days = 365 * year + leap_days + day_of_year - 719469
  return days * 86400 + part[4] * 3600 + part[5] * 60 + part[6]
}
