# TiCDC of the TidbCluster "basic" (TiDB Operator v1), with TLS between its components: the operator's own Secret.
podSelector: app.kubernetes.io/component=ticdc,app.kubernetes.io/instance=basic # only if the namespace has several clusters
fragment:
  for: tidb-operator-v1 # only for merged text (docs/older-ways.md). It also means ticdc.port 8301
ticdc:
  image: pingcap/ticdc:v8.5.7 # the one that the pods have; only for merged text
  tls:
    secretName: basic-ticdc-cluster-secret
