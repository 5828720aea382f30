{{/* Keeps names text. A template prints a name with toYaml, which adds quotes only where YAML needs them, or with quote. */}}

{{/* Converts the names and labels in a chart's values to text. A chart calls this before it reads a value. Prints nothing. */}}
{{- define "ticdc-drain-webhook.namesAsText" -}}
  {{- include "ticdc-drain-webhook.convertToText" (dict "values" . "paths" `
    image pullSecrets imagePullSecrets pods podLabels podAnnotations nodeSelector priorityClassName allowFrom certificate`) -}}
  {{- range .tolerations -}}
    {{- include "ticdc-drain-webhook.convertToText" (dict "values" . "paths" "key value") -}}
  {{- end -}}
{{- end }}

{{/* Helm reads a name such as 1234 or true as a number or a boolean. This turns those into text again, in place, so that the templates see only text.
     From a dict of values, and paths: the values to change, separated by white space. Prints nothing. */}}
{{- define "ticdc-drain-webhook.convertToText" -}}
  {{- range $path := regexSplit `\s+` (trim .paths) -1 -}}
    {{- $keys := splitList "." $path -}}
    {{- $parent := $.values -}}
    {{- range initial $keys -}}
      {{- if kindIs "map" $parent }}{{ $parent = get $parent . }}{{ end -}}
    {{- end -}}
    {{- if and (kindIs "map" $parent) (hasKey $parent (last $keys)) -}}
      {{- $json := include "ticdc-drain-webhook.jsonWithText" (get $parent (last $keys)) -}}
      {{- $_ := set $parent (last $keys) (mustFromJson $json) -}}
    {{- end -}}
  {{- end -}}
{{- end }}

{{/* A value as JSON, with each number and boolean in it as a string. toString would write a long number with an exponent. */}}
{{- define "ticdc-drain-webhook.jsonWithText" -}}
  {{- $parts := list -}}
  {{- if kindIs "map" . -}}
    {{- range $key, $value := . -}}
      {{- $parts = append $parts (printf "%s:%s" (toJson $key) (include "ticdc-drain-webhook.jsonWithText" $value)) -}}
    {{- end -}}
    {{- printf "{%s}" (join "," $parts) -}}
  {{- else if kindIs "slice" . -}}
    {{- range . -}}
      {{- $parts = append $parts (include "ticdc-drain-webhook.jsonWithText" .) -}}
    {{- end -}}
    {{- printf "[%s]" (join "," $parts) -}}
  {{- else if has (kindOf .) (list "string" "invalid") -}}
    {{- toJson . -}}
  {{- else -}}
    {{- toJson . | quote -}}
  {{- end -}}
{{- end }}
