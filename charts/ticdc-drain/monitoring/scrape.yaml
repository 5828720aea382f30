# For a Prometheus without its operator: add these jobs to its scrape_configs. Its account must list and watch pods.
# With server.tlsSecretName, add scheme: https and a tls_config to both.
scrape_configs:
  - job_name: ticdc-drain
    kubernetes_sd_configs: [{role: pod}]
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_container_name, __meta_kubernetes_pod_container_port_name], regex: ticdc-drain;drain}
      - {action: drop, source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], regex: preflight}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}

  - job_name: ticdc-drain-preflight
    kubernetes_sd_configs: [{role: pod}]
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_container_name, __meta_kubernetes_pod_container_port_name], regex: ticdc-drain;drain}
      - {action: keep, source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], regex: preflight}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      # The controller of each release is a job of its own, so that an alert can miss one of several.
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], target_label: job, replacement: $1-preflight}
    metric_relabel_configs: # the other metrics describe sidecars, and would show the controller as a sidecar
      - {action: keep, source_labels: [__name__], regex: ticdc_drain_protection_lost|ticdc_drain_sidecar_lost|ticdc_drain_resume_overdue_seconds|ticdc_drain_last_rows_at_risk_timestamp_seconds}
