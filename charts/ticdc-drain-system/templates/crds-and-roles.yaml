{{- /* Helm refuses objects that are not its own, but does not say what to do. A template cannot see --take-ownership, so the value takeOver stands for it. */ -}}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "sidecartemplates.drain.ticdc.dev" -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $crd -}}
{{- if and .Release.IsInstall $crd (not $owner) (not .Values.takeOver) -}}
{{- fail (print "this cluster has ticdc-drain's CRDs from kubectl apply. Nothing was changed. To take them over, repeat the command with "
  "--set takeOver=true --take-ownership --server-side=false (Helm 3.18 or later: without --server-side). "
  "If the cluster has the release ticdc-drain-webhook, use the command in docs/system-chart.md, section Takeover, which keeps its values") -}}
{{- end -}}
{{ include "ticdc-drain-system.file" (dict "root" . "path" "crds/drainrequests.yaml") }}
---
{{ include "ticdc-drain-system.file" (dict "root" . "path" "cluster/crd.yaml") }}
