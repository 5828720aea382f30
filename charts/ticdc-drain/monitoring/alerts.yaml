# Alert rules for Prometheus: a file for its rule_files, or the chart's prometheusRule.enabled=true. The labels namespace and pod are those
# that a PodMonitor gives. Only the labels of one scrape are left out. All others stay, and the summary lists them: one Prometheus may
# monitor several Kubernetes clusters.
groups:
  - name: ticdc-drain
    rules:
      # Not for NoOtherCapture: then all TiCDC pods were stopping, or there was only one.
      - alert: TicdcStoppedUndrained
        expr: time() - max without (container, endpoint, instance, job, phase, pod) (ticdc_drain_last_stop_timestamp_seconds{phase="Undrained", reason!="NoOtherCapture"}) < 3600
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcstoppedundrained
          summary: "A TiCDC pod of {{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}has stopped undrained"
          description: >-
            Its tables stood still until TiCDC started them elsewhere. Which pod it was, and what was left:
            kubectl get drains -n {{ $labels.namespace }} -o wide

      - alert: TicdcDrainTakesLong
        expr: max without (container, endpoint, instance, job) (ticdc_drain_hook_waiting) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdraintakeslong
          summary: "{{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}has been draining for more than 5 minutes"
          description: >-
            It stops undrained when its grace period is over. What it waits for, and what to do:
            kubectl get drains -n {{ $labels.namespace }} -o wide

      - alert: TicdcDrainedPodStillRuns
        expr: max without (container, endpoint, instance, job, state) (ticdc_drain_state{state="Drained"}) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdrainedpodstillruns
          summary: "{{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}was drained and still runs: TiCDC gives it no work"
          description: "It works again when it has restarted: kubectl delete pod -n {{ $labels.namespace }} {{ $labels.pod }}"

      - alert: TicdcDrainNotReady
        expr: max without (container, endpoint, instance, job) (ticdc_drain_ready) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdrainnotready
          summary: "{{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}could not be drained now: its sidecar has not been ready for 10 minutes"
          description: "The pod's event NotReady says what is missing: kubectl describe pod -n {{ $labels.namespace }} {{ $labels.pod }}"

      - alert: TicdcDrainWrongSettings
        expr: max without (container, endpoint, instance, job) (ticdc_drain_settings_ok) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdrainwrongsettings
          summary: "The sidecar of {{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}has refused its new settings, and keeps the previous ones"
          description: "The event WrongSettings says what is wrong: kubectl describe pod -n {{ $labels.namespace }} {{ $labels.pod }}"

      # The controller's gauge. The label pod is left out, because two controllers overlap during an upgrade.
      - alert: TicdcDrainProtectionLost
        expr: max without (container, endpoint, instance, job, pod) (ticdc_drain_protection_lost) == 1
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdrainprotectionlost
          summary: "A new TiCDC pod of {{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}would get no sidecar, and later stop undrained"
          description: "The cause, and its cure: kubectl ticdc-drain check -n {{ $labels.namespace }}"

      # kube-state-metrics tells which containers run, also where Prometheus scrapes it without honorLabels: then the labels of the pods are called
      # exported_namespace and so on. If TiCDC's container has another name than ticdc, write that here and in the next alert; the chart does.
      - record: pod_container:kube_pod_container_status_running:max
        expr: >-
          max without (endpoint, exported_container, exported_namespace, exported_pod, instance, job, service, uid) (
          label_replace(label_replace(label_replace(
          {__name__=~"kube_pod_(init_)?container_status_running", container=~"ticdc|ticdc-drain"}
          or {__name__=~"kube_pod_(init_)?container_status_running", exported_container=~"ticdc|ticdc-drain"},
          "namespace", "$1", "exported_namespace", "(.+)"), "pod", "$1", "exported_pod", "(.+)"), "container", "$1", "exported_container", "(.+)"))

      # Needs no metric of a sidecar. Fires only in namespaces where some pod has a container named ticdc-drain.
      - alert: TicdcWithoutSidecar
        expr: >-
          max without (container) (pod_container:kube_pod_container_status_running:max{container="ticdc"}) == 1
          unless max without (container) (pod_container:kube_pod_container_status_running:max{container="ticdc-drain"}) == 1
          and ignoring (pod) max without (container, pod) (pod_container:kube_pod_container_status_running:max{container="ticdc-drain"}) >= 0
        for: 15m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcwithoutsidecar
          summary: "{{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}would stop undrained: TiCDC runs in it, and its sidecar does not"
          description: "Why, and what helps: kubectl ticdc-drain check -n {{ $labels.namespace }}"

      # An occasional broken connection is harmless. Without any connection, a sidecar fails ten times or more in 5 minutes.
      - alert: TicdcDrainCannotReachKubernetes
        expr: max without (container, endpoint, instance, job) (increase(ticdc_drain_kube_failures_total[5m])) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook: docs/operations.md#ticdcdraincannotreachkubernetes
          summary: "The sidecar of {{ range $name, $value := $labels }}{{ $name }}={{ $value }} {{ end }}cannot reach the Kubernetes API, or may not read it"
          description: >-
            Requests to drain are not seen, and a pod that stops leaves no report. The error is in its log:
            kubectl logs -n {{ $labels.namespace }} {{ $labels.pod }} -c ticdc-drain
