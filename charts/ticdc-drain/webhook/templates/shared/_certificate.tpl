{{/* The certificates that Helm makes, as the data of their Secret: NAME.crt and NAME.key of the one that is served (current: its name) and of the one
     before. Each has files of its own, so a pod serves the certificate that it began with, and the API server trusts both. */}}
{{- define "ticdc-drain-webhook.certificates" -}}
{{- $data := dig "data" dict (lookup "v1" "Secret" .Release.Namespace .name) -}}
{{- $current := get $data "current" | b64dec -}}
{{- $wanted := .Values.certificate.renewal | default $current | default "first" -}}
{{- if ne $wanted $current -}}
{{- $pods := dig "status" dict (lookup "apps/v1" "Deployment" .Release.Namespace .name) -}}
{{- if and $current (ne (int $pods.replicas) (int $pods.updatedReplicas)) -}}
{{- $first := printf "kubectl rollout status -n %s deployment/%s" .Release.Namespace .name -}}
{{- fail (print "certificate.renewal: the last one is not over: pods that still serve would no longer be trusted. First: " $first) -}}
{{- end -}}
{{- $host := printf "%s.%s.svc" .name .Release.Namespace -}}
{{- $made := genSelfSignedCert $host nil (list $host) 36500 -}}
{{- $before := dict -}}
{{- range $file, $content := $data -}}
{{- if hasPrefix (print $current ".") $file -}}{{- $_ := set $before $file $content -}}{{- end -}}
{{- end -}}
{{- $data = merge (dict "current" (b64enc $wanted) (print $wanted ".crt") (b64enc $made.Cert) (print $wanted ".key") (b64enc $made.Key)) $before -}}
{{- end -}}
{{- toYaml $data -}}
{{- end }}
