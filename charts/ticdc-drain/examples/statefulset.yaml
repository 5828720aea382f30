# TiCDC pods of a StatefulSet of your own. They have the label app.kubernetes.io/component=ticdc, and a container named ticdc.
sidecarTemplate:
  rollout: AllPods
