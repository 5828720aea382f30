{{/* Key pod.yaml of the ConfigMap: what to merge into the object that makes the TiCDC pods, from its spec down. */}}
{{- define "ticdc-drain.fragment" -}}
{{- if eq .Values.fragment.for "tidb-operator-v1" -}}
{{ include "ticdc-drain.fragmentTidbCluster" . }}
{{- else if eq .Values.fragment.for "tidb-operator-v2" -}}
# Merge this into the TiCDCGroup (TiDB Operator v2). The overlay replaces the operator's own preStop hook: this one waits for a proof.
spec:
  template:
    spec:
      overlay:
        pod:
          spec:
            {{- include "ticdc-drain.podSpec" . | nindent 12 }}
{{- else -}}
# Merge this into the StatefulSet of the TiCDC pods.
spec:
  template:
    spec:
      {{- include "ticdc-drain.podSpec" . | nindent 6 }}
{{- end }}
{{- end }}

{{/* TiDB Operator v1 has names of its own for most parts of a pod. It merges additionalContainers by name into its own. */}}
{{- define "ticdc-drain.fragmentTidbCluster" -}}
{{- if not .Values.ticdc.image -}}
# Set ticdc.image first, to the image that TiCDC has now. TiDB Operator v1 refuses an entry without one, and then does nothing more for that
# TidbCluster, PD and TiKV included.
{{- else -}}
# Merge this into the TidbCluster (TiDB Operator v1, v1.4 or later).
{{-   if eq (include "ticdc-drain.style" .) "native" }}
# Only if its CRD knows restartPolicy (kubectl explain tidbcluster.spec.ticdc.initContainers.restartPolicy): one that does not drops
# it, and the pods would never start.
{{-   end }}
spec:
  ticdc:
    serviceAccount: {{ include "ticdc-drain.serviceAccountName" . | toYaml }}
    {{- include "ticdc-drain.pullSecrets" . | replace "\n" "\n    " }}
    terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
    {{- if eq (include "ticdc-drain.style" .) "native" }}
    initContainers:
      {{- include "ticdc-drain.sidecar" . | nindent 6 }}
    {{- end }}
    additionalContainers:
      {{- include "ticdc-drain.containers" . | nindent 6 }}
    additionalVolumes:
      {{- include "ticdc-drain.volumes" . | trim | nindent 6 }}
{{- end }}
{{- end }}
