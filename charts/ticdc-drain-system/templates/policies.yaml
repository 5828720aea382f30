{{- if ne (include "ticdc-drain-system.admission" .) "webhook" }}
{{ include "ticdc-drain-system.file" (dict "root" . "path" "cluster/policies.yaml") }}
{{- end }}
