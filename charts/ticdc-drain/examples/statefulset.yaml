# TiCDC pods of a StatefulSet of your own. These are the defaults: change them if your pods have another label or container name.
# This file starts no rollout, and is for docs/reference/older-ways.md. A new installation takes rollout-statefulset.yaml.
podSelector: app.kubernetes.io/component=ticdc
ticdc:
  containerName: ticdc
