{{- if .Values.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ticdc-drain.fullname" . }}-dashboard
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ticdc-drain.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  ticdc-drain.json: |
    {{- .Files.Get "monitoring/dashboard.json" | nindent 4 }}
{{- end }}
