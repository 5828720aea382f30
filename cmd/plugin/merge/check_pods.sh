# Checks the selected pods, and the pods that would replace them.
#
# Sets these shared variables: bare_count, example, failed, findings, labels, old_count, old_images,
# pod_count, response, their_containers.

# Prints the selector of the first StatefulSet with a container $container. Commas are escaped,
# because Helm takes a bare comma as the start of the next value.
likely_selector() {
  list "$(fields "<names>$TEMPLATE.containers[*].name" '<text>.spec.selector.matchLabels')" \
    statefulsets | while IFS='|' read -r names labels; do
    if has_word "$container" "$names" && [ "$labels" ]; then
      as_selector "$labels" | sed 's/,/\\,/g'
    fi
  done | head -n 1
}

pod_looks_like_ticdc() {
  ! pod_is_meant_to_end && { has_word "$container" "$pod_containers" || pod_has_injected_sidecar; }
}

# True if the release has arrived before TiCDC, so that a selector without pods is no mistake.
ticdc_is_absent() {
  containers_to_come=$(rows statefulset | awk -F '|' '$2 != "0" { printf "%s ", $4 }')
  ! has_word "$container" "$containers_to_come" &&
    [ -z "$(pods_where "$(rows pod)" pod_looks_like_ticdc)" ]
}

# Counts the selected pods, and checks what must hold before one of them is replaced.
check_selection() {
  pod_count=0 bare_count=0 old_count=0 old_images=0 foreign_pods='' example=''
  while each_pod; do
    pod_count=$((pod_count + 1))
    if ! has_word "$container" "$containers"; then
      foreign_pods="$foreign_pods $pod" their_containers=$containers
    elif [ "$target_value" = "$target_name" ] && [ -z "$deadline" ] && ! opts_out; then
      example=$pod
      has_sidecar || bare_count=$((bare_count + 1))
      if is_old; then
        old_count=$((old_count + 1))
        [ "$owner" ] ||
          wrong "$pod has no owner, such as a StatefulSet, so a rollout cannot replace it" \
            "drain the pod with a DrainRequest, then delete it and create it again"
        if has_sidecar && { [ "$its_image" != "$new_image" ] || has_current_text; }; then
          old_images=$((old_images + 1))
        fi
      fi
    fi
  done <<END
$all_pods
END
  if [ "$pod_count/$wanted" = 0/0 ] && { [ "$policies" ] || [ "$command" = check ]; } &&
    ticdc_is_absent; then
    none="no pod has the labels $selector, and none has a container named $container"
    note "there are no TiCDC pods yet: $none. If TiCDC runs already, this is the wrong namespace"
  elif [ "$pod_count/$wanted" = 0/0 ]; then
    likely=$(likely_selector)
    cure=${likely:+"This namespace has a TiCDC StatefulSet whose pods have other labels. \
To select them: $(how_to_set "podSelector=$likely")"}
    report_wrong "no pod has the labels $selector. ${cure:-$(how_to_select_pods)}"
  elif [ "$foreign_pods" ] && [ -z "$example" ]; then
    wrong "no pod has a container named $container. Their containers are: $their_containers" \
      "$(how_to_set "ticdc.containerName=${their_containers%% *}")"
  elif [ "$foreign_pods" ]; then
    wrong "podSelector also selects pods without a container $container:$foreign_pods" \
      "$(how_to_set "podSelector=$(likely_selector)")"
  elif [ "$wanted" = 1 ] || [ "$pod_count/$wanted" = 1/0 ]; then
    wrong "there is only one TiCDC pod, and its work has nowhere to go" "$(how_to_scale_up)"
  else
    ok "there are $pod_count TiCDC pods"
  fi
}

# Dry-runs the next pod, so that quotas, limits and policies object before anything is drained.
check_new_pod() {
  [ "$example" ] && pod_named "$example" || return 0
  if ! has_sidecar; then
    hook=$(get "$(fields \
      "<text>.spec.containers[?(@.name==\"$container\")].lifecycle.preStop")" \
      pod "$pod")
    [ -z "$hook" ] ||
      note "the container $container has a preStop hook of its own: $hook. \
The sidecar's hook will replace it. To keep yours, put both commands into the Helm value ticdc.hook"
  fi
  if dry_run_new_pod "$(addition)"; then
    ok "a new pod would be accepted"
  else
    case $answer in
      *'cannot create resource'*) note "cannot tell whether a new pod would be accepted: \
the dry run needs the permission to create pods" ;;
      *'(Timeout)'* | *'deadline exceeded'*)
        note "cannot tell whether a new pod would be accepted: $answer"
        ;;
      *)
        limit_range='.*minimum \([a-z]*\) usage per Container is \([^, ]*\).*'
        values='resources.requests.\1=\2,resources.limits.\1=\2'
        minimum=$(say "$answer" | sed -n "s/$limit_range/$values/p")
        [ -z "$minimum" ] || minimum=$(how_to_set "$minimum")
        wrong "a new pod would be refused: $answer" \
          "${minimum:-change the quota or policy that this error names, or make the pods meet it}"
        ;;
    esac
  fi
}

# Checks each targeted pod: its sidecar is ready or, without a sidecar, TiCDC answers.
check_pods() {
  while each_pod; do
    [ "$target_value" = "$target_name" ] && has_word "$container" "$containers" &&
      [ -z "$deadline" ] && ! opts_out || continue
    if ! has_sidecar; then
      # The request goes through the API server, which has no certificate that TiCDC would accept.
      [ "$tls" ] || [ -z "$options" ] || {
        find_ports
        cure=" Its container declares port $its_port. If TiCDC listens there: \
$(how_to_set "ticdc.port=$its_port")"
        [ "$its_port" != "$asked_port" ] ||
          cure=" First see whether it runs, and how: \
$kubectl logs $pod -c $container${BREAK}If TiCDC uses another port: $(how_to_set ticdc.port=PORT)\
${BREAK}If TiCDC requires TLS: $(how_to_set ticdc.tls.secretName=SECRET)"
        path=$api_root/api/v1/namespaces/$namespace/pods/$pod:$asked_port/proxy/status
        if response=$(kube get --raw "$path" 2>&1); then
          ok "$pod: TiCDC answers at port $asked_port"
        elif contains "$response" '"pods/proxy"'; then
          wrong "$pod: cannot check whether TiCDC answers: you lack a permission" \
            "run this command as a user who may get pods/proxy"
        else
          report_wrong "$pod: no TiCDC answers at port $asked_port.$cure"
        fi
      }
    elif [ "$sidecar" = true ]; then
      ok "$pod: its sidecar is ready"
    elif [ "$sidecar_runs" ] && [ "$options" ] && find_ports &&
      [ "$asked_port" != "$its_port" ]; then
      wrong "$pod: its sidecar is not ready. It uses port $asked_port, \
but TiCDC's container declares port $its_port" "$(how_to_set "ticdc.port=$its_port")"
    elif [ "$sidecar_runs" ] && sidecar_token_is_refused "$pod"; then
      token=$(get "$(fields "$TOKEN_SECRET")" pod "$pod")
      report_wrong "$pod: the Kubernetes API refuses the token of its sidecar. \
To renew the token:$(how_to_renew_token "${token:-$release-token}")"
    else
      state=${sidecar_waits:+does not run ($sidecar_waits; image $its_image)}
      state=$state${sidecar_runs:+is not ready}
      report_wrong "$pod: its sidecar ${state:-has not started}. To see why: $plugin explain $pod"
    fi
  done <<END
$all_pods
END
  [ -z "$paused" ] ||
    report_wrong "the Cluster $paused is paused: TiDB Operator creates no pods. \
If the pause is no longer needed, end it: $(how_to_unpause)"
  if [ "$pod_count" -lt "$wanted" ] && [ -z "$paused" ]; then
    why=$(last_create_failure)
    cure=${why:+"Kubernetes cannot create the missing pod, and retries by itself once you have \
removed the cause. The error: $why"}
    report_wrong "there are only $pod_count of $wanted TiCDC pods." \
      "${cure:-"To see why a pod is missing: $kubectl get events"}"
  fi

  findings=$(
    for_each_pod "$(targeted_pods)" check_special_pod
    missing_hooks | prefix_messages 'WRONG  '
  )
  [ -z "$findings" ] || say "$findings"
  ! has_wrong "$findings" || failed=1
}
# Prints the command that resumes the paused Cluster.
how_to_unpause() {
  say "$kubectl patch cluster.core.pingcap.com $paused --type=merge \
-p '{\"spec\":{\"paused\":false}}'"
}
# Sets $its_port, which TiCDC's container declares, and $asked_port, which a sidecar uses. Without
# the value ticdc.port, a sidecar that the API server adds finds the port named ticdc.
find_ports() {
  ports=".spec.containers[?(@.name==\"$container\")].ports"
  read_row "$(get "$(fields "<number>${ports}[?(@.name==\"ticdc\")].containerPort" \
    "<number>${ports}[0].containerPort")" pod "$pod")" named_port first_port
  its_port=${named_port:-${first_port:-8300}}
  asked_port=${port:-8300}
  if [ "$policies" ] && [ "$template_text" ]; then
    case $template_text in
      *--ticdc-address=*) ;;
      *) asked_port=${named_port:-8300} ;;
    esac
  fi
}

# Checks that a new pod gets a sidecar. While a webhook is down it gets none, without any error.
check_in_force() {
  [ "$policies" ] && [ "$(live_text)" ] && [ "$example" ] && pod_named "$example" &&
    dry_run_new_pod || return 0
  case $answer in
    *"$PHRASE_WEBHOOK_ADDS"*) ok "a new pod gets its sidecar from the webhook" ;;
    *'"drain.ticdc.dev/made-with":'*) ok "a new pod gets its sidecar from the API server itself, \
no webhook is needed" ;;
    # A quota on the number of pods hides what a new pod would get.
    *'exceeded quota'*) ;;
    *) wrong "a new pod would get no sidecar: the chart ticdc-drain-system, which adds it, \
is missing or does not work" "$system_cure" ;;
  esac
}
