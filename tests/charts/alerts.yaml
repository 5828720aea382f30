# When each alert fires and when it does not, and what it says then: for `promtool test rules`.
rule_files: [../../charts/ticdc-drain/monitoring/alerts.yaml]
tests:
  - name: a pod stops undrained at minute 10, and the only sidecar that saw it goes at minute 12
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-0", phase="Undrained", reason="TimedOut"}', values: _x10 600 600 stale}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-1", phase="Undrained", reason="TimedOut"}', values: _x12 600x90}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-1", phase="PlainStop", reason="Undrainable"}', values: _x12 600x90}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-1", phase="Drained", reason="ProvenEmpty"}', values: _x12 600x90}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-1", phase="Undrained", reason="NoOtherCapture"}', values: _x12 600x90}
    alert_rule_test:
      - {alertname: TicdcStoppedUndrained, eval_time: 9m}
      - alertname: TicdcStoppedUndrained
        eval_time: 10m
        exp_alerts: &undrained
          - exp_labels: {namespace: db, reason: TimedOut, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcstoppedundrained
              summary: "A TiCDC pod has terminated before it was drained. Labels: namespace=db reason=TimedOut"
              description: >-
                Its tables stalled until TiCDC restarted them in another pod. To see which pod it was, and what was left:
                kubectl get drains -n db -o wide
      - {alertname: TicdcStoppedUndrained, eval_time: 12m, exp_alerts: *undrained}
      - {alertname: TicdcStoppedUndrained, eval_time: 69m, exp_alerts: *undrained}
      - {alertname: TicdcStoppedUndrained, eval_time: 70m}

  - name: a hook waits, and another one not so long
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_hook_waiting{namespace="db", pod="ticdc-0"}', values: 0 1x9}
      - {series: 'ticdc_drain_hook_waiting{namespace="db", pod="ticdc-1"}', values: 0 1x3 0x6}
    alert_rule_test:
      - {alertname: TicdcDrainTakesLong, eval_time: 5m}
      - alertname: TicdcDrainTakesLong
        eval_time: 6m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdraintakeslong
              summary: "A TiCDC pod has been draining for more than 5 minutes. Labels: namespace=db pod=ticdc-0"
              description: >-
                It will terminate undrained if its time runs out. To see what it is waiting for, and what to do: kubectl get drains -n db -o wide

  - name: a drained capture stays, and another one is deleted
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_state{namespace="db", pod="ticdc-0", state="Drained"}', values: 0 1x40}
      - {series: 'ticdc_drain_state{namespace="db", pod="ticdc-1", state="Drained"}', values: 0 1x20 stale}
      - {series: 'ticdc_drain_state{namespace="db", pod="ticdc-2", state="Idle"}', values: 1x41}
    alert_rule_test:
      - {alertname: TicdcDrainedPodStillRuns, eval_time: 30m}
      - alertname: TicdcDrainedPodStillRuns
        eval_time: 31m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainedpodstillruns
              summary: "A drained TiCDC pod is still running, and receives no tables until it restarts. Labels: namespace=db pod=ticdc-0"
              description: "To return it to service, delete its DrainRequest, if it has one, and restart it: kubectl delete pod -n db ticdc-0"

  - name: a pod is kept as asked for an hour, and then stays
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_state{namespace="db", pod="ticdc-0", state="Drained"}', values: 1x100}
      - {series: 'ticdc_drain_kept{namespace="db", pod="ticdc-0"}', values: 1x59 0x40}
    alert_rule_test:
      - {alertname: TicdcDrainedPodStillRuns, eval_time: 89m}
      - alertname: TicdcDrainedPodStillRuns
        eval_time: 90m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainedpodstillruns
              summary: "A drained TiCDC pod is still running, and receives no tables until it restarts. Labels: namespace=db pod=ticdc-0"
              description: "To return it to service, delete its DrainRequest, if it has one, and restart it: kubectl delete pod -n db ticdc-0"

  - name: a sidecar is not ready, and another one only starts
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_ready{namespace="db", pod="ticdc-0"}', values: '0x20'}
      - {series: 'ticdc_drain_ready{namespace="db", pod="ticdc-1"}', values: 0 0 1x18}
    alert_rule_test:
      - {alertname: TicdcDrainNotReady, eval_time: 9m}
      - alertname: TicdcDrainNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainnotready
              summary: "The sidecar of a TiCDC pod has been unable to drain it for 10 minutes, even if the pod is Ready. Labels: namespace=db pod=ticdc-0"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"

  - name: of three pods one has no sidecar, and one whose image is missing; another namespace has never heard of us
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-0", uid="a", container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-0", uid="a", container="ticdc-drain"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-1", uid="b", container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-1", uid="b", container="ticdc-drain"}', values: '0x20'}
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-2", uid="c", container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_init_container_status_running{namespace="db", pod="ticdc-2", uid="c", container="ticdc-drain"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="db", pod="ticdc-3", uid="d", container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="other", pod="ticdc-0", uid="e", container="ticdc"}', values: 1x20}
    alert_rule_test:
      - {alertname: TicdcWithoutSidecar, eval_time: 14m}
      - alertname: TicdcWithoutSidecar
        eval_time: 15m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-1, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcwithoutsidecar
              summary: "A TiCDC pod has no running sidecar, so it would not be drained when it terminates. Labels: namespace=db pod=ticdc-1"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"
          - exp_labels: {namespace: db, pod: ticdc-3, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcwithoutsidecar
              summary: "A TiCDC pod has no running sidecar, so it would not be drained when it terminates. Labels: namespace=db pod=ticdc-3"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"

  - name: Prometheus scrapes kube-state-metrics without honorLabels, so the labels of the pods have other names
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_running{namespace="monitoring", pod="ksm", container="ksm", cluster="eu", exported_namespace="db", exported_pod="ticdc-0", exported_container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="monitoring", pod="ksm", container="ksm", cluster="eu", exported_namespace="db", exported_pod="ticdc-0", exported_container="ticdc-drain"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="monitoring", pod="ksm", container="ksm", cluster="eu", exported_namespace="db", exported_pod="ticdc-1", exported_container="ticdc"}', values: 1x20}
      - {series: 'kube_pod_container_status_running{namespace="monitoring", pod="ksm", container="ksm", cluster="eu", exported_namespace="other", exported_pod="ticdc-0", exported_container="ticdc"}', values: 1x20}
      # Another Kubernetes cluster has the same names, and no release.
      - {series: 'kube_pod_container_status_running{namespace="monitoring", pod="ksm", container="ksm", cluster="us", exported_namespace="db", exported_pod="ticdc-1", exported_container="ticdc"}', values: 1x20}
    alert_rule_test:
      - alertname: TicdcWithoutSidecar
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: eu, namespace: db, pod: ticdc-1, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcwithoutsidecar
              summary: "A TiCDC pod has no running sidecar, so it would not be drained when it terminates. Labels: cluster=eu namespace=db pod=ticdc-1"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"

  - name: the API server cannot be reached from minute 10 on, and another sidecar's connection breaks every other minute
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_kube_failures_total{namespace="db", pod="ticdc-0"}', values: 0x9 2+2x20}
      - {series: 'ticdc_drain_kube_failures_total{namespace="db", pod="ticdc-1"}', values: 0 0 1 1 2 2 3 3 4 4 5 5 6 6 7 7 8 8 9 9 10 10 11 11 12 12 13 13}
    alert_rule_test:
      - {alertname: TicdcDrainCannotReachKubernetes, eval_time: 20m}
      - alertname: TicdcDrainCannotReachKubernetes
        eval_time: 25m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdraincannotreachkubernetes
              summary: "The sidecar of a TiCDC pod cannot reach the Kubernetes API, or is denied access. Labels: namespace=db pod=ticdc-0"
              description: >-
                The sidecar misses DrainRequests, and cannot report drains. The error is in the sidecar's log:
                kubectl logs -n db ticdc-0 -c ticdc-drain

  - name: somebody has written a wrong line into the settings
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_settings_ok{namespace="db", pod="ticdc-0"}', values: 1 0x9}
      - {series: 'ticdc_drain_settings_ok{namespace="db", pod="ticdc-1"}', values: 1x10}
    alert_rule_test:
      - {alertname: TicdcDrainWrongSettings, eval_time: 5m}
      - alertname: TicdcDrainWrongSettings
        eval_time: 6m
        exp_alerts:
          - exp_labels: {namespace: db, pod: ticdc-0, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainwrongsettings
              summary: "The sidecar of a TiCDC pod has rejected some or all of its new settings. Labels: namespace=db pod=ticdc-0"
              description: "The event WrongSettings says what is wrong: kubectl describe pod -n db ticdc-0"

  - name: new pods would get no sidecar in minutes 2 to 4, while two controllers overlap
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_protection_lost{namespace="db", pod="preflight-a"}', values: 0 0 1 1 stale}
      - {series: 'ticdc_drain_protection_lost{namespace="db", pod="preflight-b"}', values: _ _ 0 1 1 0}
      - {series: 'ticdc_drain_protection_lost{namespace="other", pod="preflight-c"}', values: 0x5}
    alert_rule_test:
      - {alertname: TicdcDrainProtectionLost, eval_time: 1m}
      - alertname: TicdcDrainProtectionLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {namespace: db, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainprotectionlost
              summary: "A new TiCDC pod would be created without a sidecar, so it would not be drained when it terminates. Labels: namespace=db"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"
      - alertname: TicdcDrainProtectionLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {namespace: db, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdrainprotectionlost
              summary: "A new TiCDC pod would be created without a sidecar, so it would not be drained when it terminates. Labels: namespace=db"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"
      - {alertname: TicdcDrainProtectionLost, eval_time: 5m}

  - name: a pod stops as NoOtherCapture at minute 10, beside a drained pod; in another namespace all pods stop, and return at minute 12
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_ready{namespace="db", pod="ticdc-0"}', values: 1x9 stale 1x70}
      - {series: 'ticdc_drain_ready{namespace="db", pod="ticdc-1"}', values: 1x80}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-0", phase="Undrained", reason="NoOtherCapture"}', values: _x11 590x70}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="db", pod="ticdc-1", phase="Undrained", reason="NoOtherCapture"}', values: _x10 590x70}
      - {series: 'ticdc_drain_ready{namespace="all", pod="ticdc-1"}', values: 1x10 stale 1x70}
      - {series: 'ticdc_drain_last_stop_timestamp_seconds{namespace="all", pod="ticdc-1", phase="Undrained", reason="NoOtherCapture"}', values: _x10 590 stale 590x70}
    alert_rule_test:
      - {alertname: TicdcStoppedUndrained, eval_time: 11m}
      - alertname: TicdcStoppedUndrained
        eval_time: 12m
        exp_alerts: &no_other_capture
          - exp_labels: {namespace: db, reason: NoOtherCapture, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcstoppedundrained
              summary: "A TiCDC pod has terminated before it was drained, because no other pod could take its tables. Labels: namespace=db reason=NoOtherCapture"
              description: "Delete each drained pod that is still running. To find these pods: kubectl get drains -n db -o wide"
      - {alertname: TicdcStoppedUndrained, eval_time: 14m, exp_alerts: *no_other_capture}
      - {alertname: TicdcStoppedUndrained, eval_time: 69m, exp_alerts: *no_other_capture}
      - {alertname: TicdcStoppedUndrained, eval_time: 70m}

  - name: at minute 10 one of two controllers disappears; elsewhere a controller and its sidecars do, and TiCDC runs on
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_protection_lost{namespace="db", job="a", pod="a-preflight"}', values: 0+0x9 stale}
      - {series: 'ticdc_drain_protection_lost{namespace="db", job="b", pod="b-preflight"}', values: '0x1450'}
      - {series: 'ticdc_drain_ready{namespace="db", pod="ticdc-0"}', values: 1x1450}
      - {series: 'ticdc_drain_protection_lost{namespace="bare", job="c", pod="c-preflight"}', values: 0+0x9 stale}
      - {series: 'ticdc_drain_ready{namespace="bare", pod="ticdc-0"}', values: 1x9 stale}
      - {series: 'kube_pod_container_status_running{namespace="bare", pod="ticdc-0", container="ticdc"}', values: 1x1450}
    alert_rule_test:
      - {alertname: TicdcDrainControllerMissing, eval_time: 19m}
      - alertname: TicdcDrainControllerMissing
        eval_time: 20m
        exp_alerts: &missing
          - exp_labels: {namespace: db, job: a, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdraincontrollermissing
              summary: "The controller has disappeared, so new TiCDC pods that lack a sidecar may go unnoticed. Labels: job=a namespace=db"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n db"
          - exp_labels: {namespace: bare, job: c, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcdraincontrollermissing
              summary: "The controller has disappeared, so new TiCDC pods that lack a sidecar may go unnoticed. Labels: job=c namespace=bare"
              description: "To see the cause and the fix: kubectl ticdc-drain check -n bare"
      - {alertname: TicdcDrainControllerMissing, eval_time: 24h, exp_alerts: *missing}
      - {alertname: TicdcDrainControllerMissing, eval_time: 24h10m}

  - name: rows are at risk at minutes 10 and 80, and no daemon runs from minute 13 to 30; elsewhere the report is a day old
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_last_rows_at_risk_timestamp_seconds{namespace="db", job="sidecars", pod="ticdc-0"}', values: _x11 600 600 stale}
      - {series: 'ticdc_drain_last_rows_at_risk_timestamp_seconds{namespace="db", job="controller", pod="preflight"}', values: _x30 600+0x50 4800+0x70}
      - {series: 'ticdc_drain_last_rows_at_risk_timestamp_seconds{namespace="old", pod="ticdc-0"}', values: -86400+0x150}
    alert_rule_test:
      - {alertname: TicdcRowsAtRisk, eval_time: 10m}
      - alertname: TicdcRowsAtRisk
        eval_time: 11m
        exp_alerts: &rows_at_risk
          - exp_labels: {namespace: db, severity: critical}
            exp_annotations:
              runbook: docs/operations.md#ticdcrowsatrisk
              summary: "A TiCDC pod has stopped in a way that may have lost rows. Hold TiDB's garbage collection now. Labels: namespace=db"
              description: >-
                First hold TiDB's garbage collection: SET GLOBAL tidb_gc_life_time = '24h', unless it is longer.
                Its default 10 minutes count from the lagging checkpoint, so after a long hang they are over soon after the changefeed advances.
                This alert ends with a replay, when you close the incident, or after an hour.
                To see the changefeeds and their checkpoints: kubectl ticdc-drain explain -n db
      - {alertname: TicdcRowsAtRisk, eval_time: 25m, exp_alerts: *rows_at_risk}
      - {alertname: TicdcRowsAtRisk, eval_time: 69m, exp_alerts: *rows_at_risk}
      - {alertname: TicdcRowsAtRisk, eval_time: 70m}
      - {alertname: TicdcRowsAtRisk, eval_time: 81m, exp_alerts: *rows_at_risk}
      - {alertname: TicdcRowsAtRisk, eval_time: 140m}

  - name: rows are at risk at minute 10, and the incident is replayed or closed at minute 20, while a sidecar has gone
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_last_rows_at_risk_timestamp_seconds{namespace="db", job="sidecars", pod="ticdc-0"}', values: _x11 600 600 stale}
      - {series: 'ticdc_drain_last_rows_at_risk_timestamp_seconds{namespace="db", job="controller", pod="preflight"}', values: _x11 600+0x8 -86400+0x60} # it is 0, but promtool's clock begins at 0
    alert_rule_test:
      - {alertname: TicdcRowsAtRisk, eval_time: 19m, exp_alerts: *rows_at_risk}
      - {alertname: TicdcRowsAtRisk, eval_time: 20m}
      - {alertname: TicdcRowsAtRisk, eval_time: 60m}

  - name: a resume is due at minute 10 and succeeds at minute 21, while a sidecar disappears; elsewhere it takes 299 s
    interval: 1m
    input_series:
      - {series: 'ticdc_drain_resume_overdue_seconds{namespace="db", job="sidecars", pod="ticdc-0"}', values: 0+0x9 0+60x6 stale}
      - {series: 'ticdc_drain_resume_overdue_seconds{namespace="db", job="controller", pod="preflight"}', values: 0+0x9 0+60x10 0+0x5}
      - {series: 'ticdc_drain_resume_overdue_seconds{namespace="slow", pod="ticdc-0"}', values: 0+0x10 59+60x4 0+0x10}
    alert_rule_test:
      - {alertname: TicdcChangefeedLeftPaused, eval_time: 14m}
      - alertname: TicdcChangefeedLeftPaused
        eval_time: 15m
        exp_alerts: &left_paused
          - exp_labels: {namespace: db, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcchangefeedleftpaused
              summary: "A changefeed was paused for a restart, and its resume is at least 5 minutes overdue. Labels: namespace=db"
              description: "It replicates nothing until it is resumed. To see the changefeed, the cause and the fix: kubectl ticdc-drain status -n db"
      - {alertname: TicdcChangefeedLeftPaused, eval_time: 20m, exp_alerts: *left_paused}
      - {alertname: TicdcChangefeedLeftPaused, eval_time: 21m}

  - name: a changefeed is paused at minute 10. More cases are in check_changefeed_alerts.py
    interval: 1m
    input_series:
      - {series: 'ticdc_owner_status{namespace="db", pod="ticdc-0", changefeed="orders"}', values: 0+0x9 3x70}
    alert_rule_test:
      - {alertname: TicdcChangefeedStopped, eval_time: 69m}
      - alertname: TicdcChangefeedStopped
        eval_time: 70m
        exp_alerts:
          - exp_labels: {namespace: db, pod_prefix: ticdc, changefeed: orders, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcchangefeedstopped
              summary: "A changefeed has been paused for an hour. Labels: changefeed=orders namespace=db pod_prefix=ticdc"
              description: >-
                The changefeed orders replicates nothing, and holds back TiDB's garbage collection.
                Resume it when its sink works, or silence this alert if the pause is intended.

  - name: a pod restarts at minute 10, and a checkpoint stands still from then on. More cases are in check_changefeed_alerts.py
    interval: 1m
    input_series:
      - {series: 'ticdc_owner_status{namespace="db", pod="ticdc-0", changefeed="orders"}', values: 0+0x20}
      - {series: 'ticdc_owner_checkpoint_ts{namespace="db", pod="ticdc-0", changefeed="orders"}', values: 1+1x10 11x10}
      - {series: 'ticdc_owner_ownership_counter{namespace="db", pod="ticdc-1"}', values: 0+0x20}
      - {series: 'process_start_time_seconds{namespace="db", pod="ticdc-1"}', values: 0+0x9 600x10}
    alert_rule_test:
      - {alertname: TicdcCheckpointStandsStill, eval_time: 12m}
      - alertname: TicdcCheckpointStandsStill
        eval_time: 13m
        exp_alerts:
          - exp_labels: {namespace: db, pod_prefix: ticdc, changefeed: orders, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdccheckpointstandsstill
              summary: >-
                A running changefeed's checkpoint has stood still for 3 minutes since a TiCDC pod stopped.
                Labels: changefeed=orders namespace=db pod_prefix=ticdc
              description: >-
                The changefeed orders may wait for TiKV, have a failing sink, or hang. Stop no further pod.
                In the new architecture, first hold TiDB's garbage collection: SET GLOBAL tidb_gc_life_time = '24h', unless it is longer.
                A pause can cure a hang, but can also lose rows, so let this check decide: docs/operations.md#ticdccheckpointstandsstill

  - name: the moves of a lagging changefeed do not finish. More cases are in check_stuck_moves.py
    interval: 1m
    input_series:
      - {series: 'ticdc_maintainer_created_count{namespace="db", changefeed="orders", type="move"}', values: 2x10}
      - {series: 'ticdc_maintainer_checkpoint_ts_lag{namespace="db", changefeed="orders"}', values: 2+60x10}
    alert_rule_test:
      - alertname: TicdcMovesStuck
        eval_time: 2m
        exp_alerts:
          - exp_labels: {namespace: db, changefeed: orders, severity: warning}
            exp_annotations:
              runbook: docs/operations.md#ticdcmovesstuck
              summary: "A lagging changefeed has table moves that do not finish, so TiCDC could lose rows. Labels: changefeed=orders namespace=db"
              description: >-
                The changefeed orders can lose rows if you repair its sink, or force a TiCDC pod to stop.
                First run kubectl ticdc-drain pause --lagging in TiCDC's namespace, and then follow all steps of docs/operations.md#the-safe-order
