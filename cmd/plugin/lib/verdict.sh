# Shows the verdict, which answers "may I restart a pod now?". The controller keeps it in the
# condition Drainable. The plugin adds only what the controller cannot know: that its status is old,
# and the Warnings of rows at risk.
#
# Sets these shared variables: verdict, verdict_message.

# read_verdict DOUBTS RISKS: takes the output of doubts and of report_rows_at_risk. False if the
# controller has no current verdict. An older controller writes none, and an older CRD drops it.
read_verdict() {
  read_row "$(rows verdict "$release")" _ verdict verdict_message
  if [ -n "$1" ] || [ -z "$verdict" ]; then
    verdict=''
    return 1
  fi
  verdict_message=$(with_options "$verdict_message")
  has_word "$verdict" 'Yes Unprotected' || return 0
  if contains "$load_errors" 'Forbidden): deployments'; then
    verdict=Unknown
    verdict_message="the controller may be down, and its verdict old. Ask again with an account \
that may list Deployments"
  else
    heed_risks "$2"
  fi
}

# heed_risks RISKS: withdraws the verdict unless the namespace is known to have no open incident.
heed_risks() {
  if contains "$1" 'Rows are AT RISK'; then
    verdict=NotYet
    verdict_message="the namespace has an open incident. See to that first: $plugin explain"
  elif contains "$1" "$UNREAD_RISKS"; then
    verdict=Unknown
    verdict_message="an incident could go unseen. Ask again with an account that may list Events"
  elif contains "$1" 'have been REPLAYED'; then
    verdict=NotYet
    verdict_message="a replay has begun. Stop no pod until it has caught up. Then compare the \
data, and close the incident: $plugin explain"
  fi
}

describe_verdict() {
  say "Restart now? $verdict: $verdict_message"
}

# show_verdict DOUBTS RISKS: as for read_verdict.
show_verdict() {
  if ! read_verdict "$1" "$2"; then
    verdict=Unknown
    verdict_message="$(why_no_verdict "$1"). $(advise_own_look)"
  fi
  describe_verdict
}

why_no_verdict() {
  if [ -n "$1" ]; then
    say "the controller's status is not current"
  elif read_template; then
    say "the SidecarTemplate has no verdict, which needs both charts in 0.18.0 or later"
  else
    say "no SidecarTemplate could be read"
  fi
}

advise_own_look() {
  say "Restart a pod only if all changefeeds keep up: $plugin changefeeds"
}

# show_verdict_of_sidecar_alone RISKS: nothing watches the changefeeds there, so it is never Yes.
show_verdict_of_sidecar_alone() {
  away=$(pods_where "$ticdc_pods" pod_is_unavailable | head -n 1 | cut -d '|' -f 1)
  verdict=Unknown
  verdict_message="the sidecar alone has no controller that watches TiCDC. $(advise_own_look)"
  if read_settings | limit_is_zero; then
    verdict=No
    verdict_message="the drains are switched off by max-drain-seconds: 0, so a deleted pod stops \
with its work. To switch them on, see docs/sidecar-alone.md#switch-the-drains-off"
  elif [ -n "$away" ]; then
    verdict=NotYet
    verdict_message="$away is terminating or not Ready. Wait for it: $plugin explain $away"
  elif [ -n "$(rows pause)" ]; then
    verdict=NotYet
    verdict_message='a pause is open. Wait until its changefeeds are resumed'
  fi
  if contains "$1" 'Rows are AT RISK'; then
    heed_risks "$1"
  fi
  describe_verdict
}
