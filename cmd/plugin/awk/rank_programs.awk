# This awk program reads the rows of PROGRAM_QUERY. It prints RANK|POD|CLUSTER|STATE for each
# sidecar and controller that $release allows. The lowest RANK is the best, CLUSTER is a number,
# and STATE is running or down. The pod $preferred ranks before all others.

BEGIN { FS = "|" }

function has(trait) {
  return index(" " $5 " ", " " trait " ") > 0
}

function has_switch(name) {
  return (" " $3) ~ (" --" name "(%3Dtrue)? ")
}

function option(name, default_value,    value) {
  value = " " $3
  if (!sub(".* --" name "(%3D| )", "", value))
    return default_value
  sub(/ .*/, "", value)
  return value
}

# A terminating pod comes after the controller, because a pause can let it stop amid the command.
function rank_of_pod() {
  if ($1 == ENVIRON["preferred"])
    return 0
  if (has("lost"))
    return 5
  if (has("terminating"))
    return 4
  if (has_switch("preflight"))
    return 3
  return has("unready") ? 2 : 1
}

# The ConfigMap of a release overrides the options, which can be outdated in older pods.
function settings_of(pod) {
  return configmap[pod] (configmap[pod] in helm_release ? "" : "|" options[pod])
}

function is_of_requested_release(pod) {
  if (ENVIRON["release"] == "" || ENVIRON["release"] == configmap[pod])
    return 1
  return configmap[pod] in helm_release && ENVIRON["release"] == helm_release[configmap[pod]]
}

has("program") && !has_switch("webhook") {
  rank[$1] = rank_of_pod()
  state[$1] = has("running") ? "running" : "down"
  configmap[$1] = $2
  options[$1] = option("cluster", "ticdc") "|" \
    option("pod-selector", "app.kubernetes.io%2Fcomponent%3Dticdc")
  if (has_switch("preflight"))
    helm_release[$2] = $4
  else
    instance[$1] = $4
}

END {
  # The default selector matches the pods of all TidbClusters, so their names count, too.
  for (pod in instance) {
    settings = settings_of(pod)
    if (!((settings, instance[pod]) in number)) {
      number[settings, instance[pod]] = last_number[settings] = ++clusters
      instances[settings]++
    }
    cluster[pod] = number[settings, instance[pod]]
  }
  for (pod in rank) {
    settings = settings_of(pod)
    if (!(settings in last_number))
      last_number[settings] = ++clusters
    # A controller whose sidecars are of several clusters could reach any of them.
    if (!(pod in instance) && instances[settings] <= 1)
      cluster[pod] = last_number[settings]
    if (pod in cluster && is_of_requested_release(pod))
      print rank[pod] "|" pod "|" cluster[pod] "|" state[pod]
  }
}
