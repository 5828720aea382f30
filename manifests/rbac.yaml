# What the sidecars may do, in their own namespace and nowhere else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ticdc-drain
  labels:
    app.kubernetes.io/name: ticdc-drain
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ticdc-drain
  labels:
    app.kubernetes.io/name: ticdc-drain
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
  # Where ticdc-drain moves the work itself, one sidecar at a time does it.
  - apiGroups: [coordination.k8s.io] # create cannot be limited by name
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [ticdc-drain-ticdc]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ticdc-drain
  labels:
    app.kubernetes.io/name: ticdc-drain
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: ticdc-drain
subjects:
  - kind: ServiceAccount
    name: ticdc-drain
