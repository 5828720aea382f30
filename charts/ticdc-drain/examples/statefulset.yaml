# TiCDC pods of a StatefulSet of your own. These are the defaults: change them if your pods have another label or container name.
podSelector: app.kubernetes.io/component=ticdc
ticdc:
  containerName: ticdc
