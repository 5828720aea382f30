{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "ticdc-drain.serviceAccountName" . | toYaml }}
  {{- include "ticdc-drain.keptMetadata" . | nindent 2 }}
{{- end }}
