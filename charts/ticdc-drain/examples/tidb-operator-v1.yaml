# TiCDC of the TidbCluster "basic" (TiDB Operator v1), with TLS between its components.
# This file starts no rollout, and is for merged text (docs/reference/older-ways.md). A new installation takes rollout-tidb-operator-v1-tls.yaml.
podSelector: app.kubernetes.io/component=ticdc,app.kubernetes.io/instance=basic # only if the namespace has several clusters
fragment:
  for: tidb-operator-v1 # it also means ticdc.port 8301
ticdc:
  image: pingcap/ticdc:v8.5.7 # the one that the pods have
  tls:
    secretName: basic-ticdc-cluster-secret # TiCDC's own certificate is the quick way, and SECURITY.md says what it exposes
