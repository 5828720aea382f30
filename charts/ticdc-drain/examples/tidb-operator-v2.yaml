# The TiCDCGroups of the Cluster "basic" (TiDB Operator v2). If the namespace has no other Cluster, leave out podSelector.
sidecarTemplate:
  rollout: AllPods
podSelector: pingcap.com/component=ticdc,pingcap.com/cluster=basic
