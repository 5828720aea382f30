"""ticdc-sim: a simulated TiCDC cluster, written from TiCDC's source. tests/contract compares it with a real TiCDC. It
shares no code and no reading with the product.

`python3 -m ticdc_sim cluster` is the central process: the belief and the truth of every capture, all timing, and a control API.
`python3 -m ticdc_sim capture` is the cdc container of one pod: a socket that lives and dies with its process and relays every
connection to the central one.

Reading order: families (what differs), capture (truth), work (belief), operators, removals, closing and scans (how work moves), holds, sinks, leases, pauses, operations, election, log_coordinator, native_drain, schedulers, balancers,
cluster (puts them together), then listener, routes, endpoints and views (HTTP), tidb, metrics, own_checkpoints, faults, judge, restarts, control. Family C: classic and the files that it names.

Not simulated anywhere: HTTP/2, gRPC, splits and merges of running tables, data itself.
"""
