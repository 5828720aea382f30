# Prints TIME|POD|UID|REPORT|EVENT|MESSAGE for each row of RISK_EVENT_QUERY whose stop has no row
# "risky". Those rows follow the rows of the namespace. If the stop has a report, it has that
# time of the report, as in all commands.

BEGIN { FS = OFS = "|" }

$1 == "risky" { is_reported[$4] = 1 }

$1 == "drain" && $6 == "report" {
  created[$3] = $4
  report[$3] = $5
}

$1 == "warning" && !is_reported[$4]++ {
  print ($4 in created ? created[$4] : $2), $3, $4, report[$4], $5, $6
}
