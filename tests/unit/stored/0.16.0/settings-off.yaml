cluster: "shop"
pod-selector: "app=ticdc"
ticdc-address: 127.0.0.1:8301
shutdown-reserve-seconds: 45
grace-seconds: 900
node-shutdown-seconds: 120
on-timeout: Hold
replication-wait-seconds: 200
replication-lag-seconds: 15
log-level: debug
max-batch-size: 8
quick-drain: true
all-at-once: false
# before the switch: max-drain-seconds: 240
pause-lagging-seconds: 120
max-drain-seconds: 0
