{{- if include "ticdc-drain.bringsTemplate" . }}
{{- /* Every namespace has this ConfigMap, so only a rendering without a cluster finds none. */}}
{{- $seesCluster := lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt" }}
{{- if and $seesCluster (not (.Capabilities.APIVersions.Has "drain.ticdc.dev/v1alpha1/SidecarTemplate")) }}
{{- fail "this cluster has no resource SidecarTemplate. An administrator must install the system chart, ticdc-drain-system, first (docs/install.md)" }}
{{- end }}
{{- include "ticdc-drain.sidecarTemplate" . }}
{{- end }}
