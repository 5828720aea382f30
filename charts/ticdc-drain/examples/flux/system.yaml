# The system chart, once for each Kubernetes cluster. Fill in REGISTRY. See docs/gitops.md.
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: ticdc-drain-system
  namespace: flux-system
spec:
  url: oci://${REGISTRY}/charts/ticdc-drain-system
  ref:
    tag: 0.18.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
  interval: 10m
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: ticdc-drain-system
  namespace: flux-system
spec:
  releaseName: ticdc-drain-system
  targetNamespace: ticdc-drain
  storageNamespace: ticdc-drain
  chartRef:
    kind: OCIRepository
    name: ticdc-drain-system
  interval: 10m
  driftDetection:
    mode: enabled
  install:
    createNamespace: true
    strategy:
      name: RetryOnFailure
  upgrade:
    strategy:
      name: RetryOnFailure
  values:
    keepPods: false # an entry of `pods` that leaves this file also leaves the cluster
