{{- $account := include "ticdc-drain.rolloutAccount" . }}
{{- if and $account (include "ticdc-drain.hasPreflight" .) }}
# The controller's own account. It may do what the sidecars may, and what a rollout needs: the ClusterRole ticdc-drain-rollout, which the administrator
# has installed, with the policy that limits it. That policy knows the account by the end of its name.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "ticdc-drain.labels" . | nindent 4 }}
{{- range $role := list (dict "kind" "ClusterRole" "name" "ticdc-drain-rollout") (dict "kind" "Role" "name" (include "ticdc-drain.fullname" .)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}{{ if eq $role.kind "Role" }}-as-sidecar{{ end }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "ticdc-drain.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $role.kind }}
  name: {{ $role.name }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
