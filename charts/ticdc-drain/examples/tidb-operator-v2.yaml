# The TiCDCGroup of cluster "basic" (TiDB Operator v2).
# This file starts no rollout, and is for merged text (docs/reference/older-ways.md). A new installation takes rollout-tidb-operator-v2.yaml.
podSelector: pingcap.com/component=ticdc,pingcap.com/cluster=basic # only if the namespace has several clusters
fragment:
  for: tidb-operator-v2
