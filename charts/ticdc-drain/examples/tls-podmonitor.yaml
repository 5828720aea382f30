# A StatefulSet with TLS everywhere: to TiCDC, which also wants a user, and at the sidecars' port, with the drain API and a PodMonitor.
# This file has no mode, so give it to Helm together with rollout-statefulset.yaml.
image:
  pullSecrets: [registry]
ticdc:
  tls:
    secretName: ticdc-client-tls
    serverName: $(POD_NAME).ticdc-peer
  basicAuth:
    secretName: ticdc-user
server:
  tlsSecretName: ticdc-drain-tls
drainApi:
  enabled: true
podMonitor:
  enabled: true
  labels:
    release: prometheus
  serverName: ticdc-drain.example.com
# The API server at an address of its own.
extraEnv:
  - {name: KUBERNETES_SERVICE_HOST, value: kube.example.com}
  - {name: KUBERNETES_SERVICE_PORT, value: "6443"}
