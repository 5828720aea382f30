{{/* Converts the names and labels in a chart's values to text. A chart calls this before it reads a value. Prints nothing. */}}
{{- define "ticdc-drain-webhook.namesAsText" -}}
  {{- include "ticdc-drain-webhook.convertToText" (dict "root" . "paths" `
    commonLabels commonAnnotations image pullSecrets imagePullSecrets pods podLabels podAnnotations nodeSelector tolerations priorityClassName
    allowFrom certificate`) -}}
{{- end }}
