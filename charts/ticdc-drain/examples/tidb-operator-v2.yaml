# The TiCDCGroup of cluster "basic" (TiDB Operator v2).
podSelector: pingcap.com/component=ticdc,pingcap.com/cluster=basic # only if the namespace has several clusters
fragment:
  for: tidb-operator-v2 # only for merged text (docs/older-ways.md)
