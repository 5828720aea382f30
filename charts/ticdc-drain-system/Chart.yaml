apiVersion: v2
name: ticdc-drain-system
description: What ticdc-drain needs once in each Kubernetes cluster. CRDs, roles, and the admission policies or the webhook that add the sidecar.
type: application
version: 0.18.0
appVersion: "0.18.0"
kubeVersion: ">=1.30.0-0"
keywords: [ticdc, tidb, drain, sidecar]
annotations:
  licenses: Apache-2.0
