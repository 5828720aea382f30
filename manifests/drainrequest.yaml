# An example, which is not part of the kustomization: it drains and restarts the pod ticdc-1.
# A request runs once, so delete it before you apply it again (docs/tasks.md#drain-by-hand).
apiVersion: drain.ticdc.dev/v1alpha1
kind: DrainRequest
metadata:
  name: maintenance
spec:
  podName: ticdc-1
  restartAfterSeconds: 30 # a drained pod takes no work until it restarts
