apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "ticdc-drain.fullname" . | toYaml }}
  {{- include "ticdc-drain.keptMetadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "ticdc-drain.fullname" . | toYaml }}
subjects:
  - kind: ServiceAccount
    name: {{ include "ticdc-drain.serviceAccountName" . | toYaml }}
    namespace: {{ .Release.Namespace | toYaml }}
