# The system chart, once for each Kubernetes cluster. Fill in REGISTRY and CA_BUNDLE. See docs/gitops.md.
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
    targetRevision: 0.18.0
    helm:
      releaseName: ticdc-drain-system
      valuesObject:
        # Not auto: an upgrade of Kubernetes would then swap the webhook for the policies in one step.
        admission: webhook
        # Argo CD hides the cluster from Helm, which would create a new certificate in each rendering.
        # With cert-manager, certificate.issuer replaces these two values.
        certificate:
          secretName: ticdc-drain-certificate
          caBundle: "${CA_BUNDLE}"
  destination:
    server: https://kubernetes.default.svc
    namespace: ticdc-drain
  # Each rendering draws a new secret path for the webhook, and any of them works. Do not add the sync option
  # RespectIgnoreDifferences, which would bring a removed entry of `pods` back as a broken webhook.
  ignoreDifferences:
    - group: admissionregistration.k8s.io
      kind: MutatingWebhookConfiguration
      jqPathExpressions:
        - .webhooks[].clientConfig.service.path
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    syncOptions:
      - CreateNamespace=true
