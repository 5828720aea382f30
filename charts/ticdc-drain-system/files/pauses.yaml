# Refuses to delete a report with an open pause. Works on Kubernetes 1.30 and later.
#
# The report is the only record of its automatic pauses, so nothing would resume them after its deletion. A finalizer would block the
# deletion of the namespace, in which no daemon is left to remove it. The deletion of the CRD removes all reports without asking any policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ticdc-drain-pauses
  labels:
    app.kubernetes.io/name: ticdc-drain
    app.kubernetes.io/component: requests
    app.kubernetes.io/managed-by: Helm
  annotations: # with these and the label managed-by, the system chart adopts the copy of this file that the sidecar alone has installed
    meta.helm.sh/release-name: ticdc-drain-system
    meta.helm.sh/release-namespace: ticdc-drain
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [drain.ticdc.dev], apiVersions: ["*"], operations: [DELETE], resources: [drainrequests], scope: "*"}
  variables:
    - name: open
      expression: >-
        (dyn(oldObject).?status.?pause.?changefeeds.orValue([]) + dyn(oldObject).?status.?pause.?furtherChangefeeds.orValue([]))
        .filter(pause, pause.state != 'Ended')
    - name: changefeed # the status is anybody's text, and this part of it enters a command
      expression: >-
        variables.open[0].changefeed.matches('^[A-Za-z0-9][A-Za-z0-9_/-]{0,300}$') ? string(variables.open[0].changefeed) : 'NAME'
  validations:
    - expression: size(variables.open) == 0 || has(namespaceObject.metadata.deletionTimestamp)
      reason: Forbidden
      messageExpression: >-
        'this report is the only record of an open pause. Wait for its end, or run kubectl ticdc-drain resume ' + variables.changefeed +
        ' -n ' + request.namespace + ' and try again in a minute. Only if all its changefeeds run or are gone, erase the record: ' +
        'kubectl patch drain ' + oldObject.metadata.name + ' -n ' + request.namespace +
        ' --subresource=status --type=merge -p \'{"status":{"pause":null}}\''
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ticdc-drain-pauses
  labels:
    app.kubernetes.io/name: ticdc-drain
    app.kubernetes.io/component: requests
    app.kubernetes.io/managed-by: Helm
  annotations:
    meta.helm.sh/release-name: ticdc-drain-system
    meta.helm.sh/release-namespace: ticdc-drain
spec:
  policyName: ticdc-drain-pauses
  validationActions: [Deny]
