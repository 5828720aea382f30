# The system chart, once for each Kubernetes cluster. Fill in REGISTRY. See docs/gitops.md.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: ticdc-drain-system
  namespace: argocd
  finalizers:
    - resources-finalizer.argocd.argoproj.io
spec:
  project: default
  source:
    repoURL: ${REGISTRY}/charts
    chart: ticdc-drain-system
    targetRevision: 0.5.0
    helm:
      releaseName: ticdc-drain-system
      valuesObject:
        # Not auto: an upgrade of Kubernetes would then swap the webhook for the policies in one step.
        admission: webhook
  destination:
    server: https://kubernetes.default.svc
    namespace: ticdc-drain
  # Each rendering makes a new certificate, because Argo CD hides the cluster from Helm. These entries
  # and RespectIgnoreDifferences keep the first certificate. With certificate.issuer, remove them.
  ignoreDifferences:
    - kind: Secret
      name: ticdc-drain-system
      jsonPointers:
        - /data
    - group: admissionregistration.k8s.io
      kind: MutatingWebhookConfiguration
      jqPathExpressions:
        - .webhooks[].clientConfig.caBundle
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    syncOptions:
      - CreateNamespace=true
      - RespectIgnoreDifferences=true
