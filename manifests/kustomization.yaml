# Installs everything except the pods: kubectl apply -n NAMESPACE -k manifests. For the pods, see statefulset.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - crd.yaml
  - rbac.yaml
