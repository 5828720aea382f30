# Three TiCDC captures with the sidecar. docs/sidecar-alone.md has the steps.
# For your own StatefulSet, copy each entry that has the comment "drain:", with all that is nested in it.
# For a new StatefulSet, set the sidecar's image and PD's address, and enable podManagementPolicy.
apiVersion: v1
kind: Service
metadata:
  name: ticdc-peer
spec:
  clusterIP: None
  publishNotReadyAddresses: true # drain: a pod is ready when its capture has joined the others, and they find it by its name
  selector:
    app.kubernetes.io/component: ticdc
  ports:
    - {name: ticdc, port: 8300}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ticdc
spec:
  serviceName: ticdc-peer
  replicas: 3
  # Enable the next line for a new StatefulSet. Kubernetes refuses to change it in an existing one: see docs/tasks.md#make-a-statefulset-parallel.
  # podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/component: ticdc
  template:
    metadata:
      labels:
        app.kubernetes.io/component: ticdc # the sidecar's --pod-selector must match the pod's labels
      annotations:
        drain.ticdc.dev/former-grace-period-seconds: "30" # drain: TiCDC's time to exit after SIGTERM
    spec:
      serviceAccountName: ticdc-drain # drain: see rbac.yaml
      automountServiceAccountToken: false # drain: only the sidecar gets that account's token, from a volume below
      terminationGracePeriodSeconds: 600 # drain: time for moving the work, and for TiCDC's own shutdown
      # drain: give each liveness and startup probe of yours terminationGracePeriodSeconds: 30, or a hung container restarts only after the 600 s
      initContainers:
        # drain: the sidecar. Kubernetes before 1.29 has no native sidecars. There, put this entry under containers, and
        # leave out restartPolicy and startupProbe.
        - name: ticdc-drain
          image: ticdc-drain:latest
          imagePullPolicy: IfNotPresent
          restartPolicy: Always # this makes it a native sidecar
          args: # ticdc-drain-sidecar --help lists all options
            - --cluster=ticdc # the name of the Lease in rbac.yaml ends with this
            - --pod-selector=app.kubernetes.io/component=ticdc
            - --ticdc-address=127.0.0.1:8300
            # --pause-lagging-seconds is 30 unless you set it, and 0 switches the pause off: docs/drains.md#pause-lagging-changefeeds
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: TICDC_DRAIN_SETTINGS, value: /etc/ticdc-drain/settings.yaml} # docs/reference/injection.md: options that may change while the pod lives
          volumeMounts:
            - {name: ticdc-drain-settings, mountPath: /etc/ticdc-drain, readOnly: true}
            - {name: ticdc-drain-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
          ports:
            - {name: drain, containerPort: 8320}
          startupProbe: # TiCDC starts when its hook has somewhere to wait
            httpGet: {path: /healthz, port: drain}
            periodSeconds: 1
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /readyz, port: drain}
            periodSeconds: 1
          livenessProbe: # only for policies that require one. The sidecar restarts its own daemon if that hangs
            httpGet: {path: /healthz, port: drain}
            periodSeconds: 30
            timeoutSeconds: 30
            failureThreshold: 1000000
          lifecycle:
            preStop: # tells the pod's end from a restart of TiCDC's container, in which only TiCDC's hook runs
              exec: {command: [/usr/local/bin/ticdc-drain-sidecar, wait]}
          resources: # requests equal to limits: a pod of the class Guaranteed stays one
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: 100m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      containers:
        - name: ticdc
          image: pingcap/ticdc:v8.5.8
          command:
            - /cdc
            - server
            - --newarch
            - --addr=0.0.0.0:8300
            - --advertise-addr=$(POD_NAME).ticdc-peer.$(POD_NAMESPACE).svc:8300
            - --pd=http://pd:2379
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          ports:
            - {name: ticdc, containerPort: 8300}
          lifecycle:
            preStop: # drain: waits until the capture is empty
              exec:
                command:
                  # The first four items are the exit timer, which ends a TiCDC that hangs after SIGTERM.
                  - sh
                  - -c
                  - |
                    response=$("$@") || exit
                    marker='
                    exit-within='
                    case $response in *"$marker"*) ;; *) exit 0 ;; esac
                    seconds=${response##*"$marker"}
                    [ /proc/1/root -ef / ] || exit 0
                    for process in /proc/[0-9]*; do
                      (
                        cd "$process" || exit
                        read -r name <./comm
                        read -r args <./cmdline
                        case $name:${args%%--*} in cdc:cdcserver* | cdc:*/cdcserver*) ;; *) exit ;; esac
                        sleep "$seconds" || exit
                        [ root -ef / ] || exit
                        case $process in /proc/1) kill -ABRT 1 ;; *) kill -KILL "${process#/proc/}" ;; esac
                      ) </dev/null >/dev/null 2>&1 &
                    done
                  - hook
                  - curl
                  - -qsSf
                  - --noproxy
                  - localhost
                  - --connect-timeout
                  - "3"
                  - --speed-limit
                  - "1"
                  - --speed-time
                  - "15"
                  - --retry
                  - "60"
                  - --retry-delay
                  - "1"
                  - --retry-all-errors
                  - http://localhost:8321/stop
      volumes:
        - name: ticdc-drain-settings # drain: for a settings file. The ConfigMap need not exist
          configMap: {name: ticdc-drain, optional: true, items: [{key: settings.yaml, path: settings.yaml}]}
        - name: ticdc-drain-token # drain: the kubelet renews this token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3607} # as in Kubernetes' own volume, whose token outlasts a long drain
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
