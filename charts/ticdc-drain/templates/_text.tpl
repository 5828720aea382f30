{{/* Keeps names text. A template prints a name with toYaml, which adds quotes only where YAML needs them, or with quote. */}}

{{/* Helm reads a name such as 1234 or true as a number or a boolean. This turns those into text again, in place, so that the templates see only text.
     From a dict of values, and paths: the values to change, separated by white space. Prints nothing. */}}
{{- define "ticdc-drain.convertToText" -}}
  {{- range $path := regexSplit `\s+` (trim .paths) -1 -}}
    {{- $keys := splitList "." $path -}}
    {{- $parent := $.values -}}
    {{- range initial $keys -}}
      {{- if kindIs "map" $parent }}{{ $parent = get $parent . }}{{ end -}}
    {{- end -}}
    {{- if and (kindIs "map" $parent) (hasKey $parent (last $keys)) -}}
      {{- $json := include "ticdc-drain.jsonWithText" (get $parent (last $keys)) -}}
      {{- $_ := set $parent (last $keys) (mustFromJson $json) -}}
    {{- end -}}
  {{- end -}}
{{- end }}

{{/* A value as JSON, with each number and boolean in it as a string. toString would write a long number with an exponent. */}}
{{- define "ticdc-drain.jsonWithText" -}}
  {{- $parts := list -}}
  {{- if kindIs "map" . -}}
    {{- range $key, $value := . -}}
      {{- $parts = append $parts (printf "%s:%s" (toJson $key) (include "ticdc-drain.jsonWithText" $value)) -}}
    {{- end -}}
    {{- printf "{%s}" (join "," $parts) -}}
  {{- else if kindIs "slice" . -}}
    {{- range . -}}
      {{- $parts = append $parts (include "ticdc-drain.jsonWithText" .) -}}
    {{- end -}}
    {{- printf "[%s]" (join "," $parts) -}}
  {{- else if has (kindOf .) (list "string" "invalid") -}}
    {{- toJson . -}}
  {{- else -}}
    {{- toJson . | quote -}}
  {{- end -}}
{{- end }}
