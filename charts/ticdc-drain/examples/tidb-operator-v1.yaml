# TiCDC of the TidbCluster "basic" (TiDB Operator v1). Without TLS between its components, leave out the key ticdc.
sidecarTemplate:
  rollout: AllPods
ticdc:
  tls:
    secretName: basic-ticdc-cluster-secret
