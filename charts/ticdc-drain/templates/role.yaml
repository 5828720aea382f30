# What the sidecars may do, in their own namespace and nowhere else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $name := include "ticdc-drain.fullname" . }}
  {{- include "ticdc-drain.keptMetadata" (dict "root" . "apiVersion" "rbac.authorization.k8s.io/v1" "kind" "Role" "name" $name) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [drain.ticdc.dev]
    resources: [drainrequests]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [drain.ticdc.dev]
    resources: [drainrequests/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # The release's ConfigMap has the off switch.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "ticdc-drain.fullname" . | quote }}]
    verbs: [list, watch]
  # Where ticdc-drain moves the work itself, one sidecar at a time does it.
  - apiGroups: [coordination.k8s.io] # create cannot be limited by name
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [ticdc-drain-{{ .Values.cluster }}]
    verbs: [get, patch]
