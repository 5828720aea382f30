# The CRD and the sidecar's account, without Helm: see docs/sidecar-alone.md.
# All namespaces share the CRD. `kubectl delete -k` and pruning delete it, too.
# pauses.yaml is left out, because it needs Kubernetes 1.30.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - crd.yaml
  - rbac.yaml
