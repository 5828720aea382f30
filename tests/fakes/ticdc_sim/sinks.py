"""The sinks of changefeeds: their URIs, the flushes of a storage sink, and a send to Kafka that blocks.

A storage sink writes its rows only on a timer of each process (cloudstorage/buffer_manager.go). So a table that
moves closes at its origin's next flush, as was seen on v8.5.8. Every table counts as busy, and the interval is the
default. Not simulated: the same in classic TiCDC, and the steps in which such a checkpoint advances.

The fault kafka_blocks blocks the DDL sinks of the named changefeeds that run and have a Kafka sink. No response of
TiCDC shows that, because checkpoints do not wait for it. They stand still only if rows are blocked, too (sink_hangs).

A classic owner that resigns first closes its DDL sinks, and a send to Kafka cannot be cancelled (ddl_sink.go in
cdc/owner). Until the send returns, the owner stays in office, runs no changefeed, and outlives SIGTERM. An owner that
was not asked to resign obeys SIGTERM as usual.

The blocked send was seen on v8.5.7 with a mock. It is no claim of tests/contract, which has no Kafka.
Not simulated: that a pause or a removal blocks the owner alike, and that such an owner ignores a second SIGTERM.
"""

import re
import zlib

DEFAULT_URI = "mysql://root:secret@127.0.0.1:3306/"
_KAFKA_SCHEMES = ("kafka", "kafka+ssl")
_STORAGE_SCHEMES = ("s3", "file", "gcs", "gs", "azblob", "azure", "noop")  # pkg/config/sink_protocol.go
FLUSH_MS = 5000  # defaultFlushInterval in pkg/cloudstorage/config.go


def masked(uri):
    """Returns the URI as a changefeed's details show it. Other secrets than these two stay in it (MaskSinkURI)."""
    scheme, colon, rest = uri.partition(":")
    rest = re.sub(r"^(//[^:/@]*):[^/@]*@", r"\1:xxxxx@", rest)
    rest = re.sub(r"([?&]sasl-password)=[^&]*", r"\1=xxxxx", rest)
    return scheme.lower() + colon + rest


def _scheme(changefeed):
    return changefeed.sink_uri.partition(":")[0].lower()


def _is_kafka(changefeed):
    return _scheme(changefeed) in _KAFKA_SCHEMES


def awaits_flush(cluster, operator):
    """True if the operator's table has a storage sink, which has not flushed at the origin since the move began."""
    if cluster.family.classic or _scheme(operator.changefeed) not in _STORAGE_SCHEMES:
        return False
    phase_ms = zlib.crc32(f"{operator.changefeed.id} flushes at {operator.origin}".encode())
    flush_ms = operator.began_ms + FLUSH_MS - (operator.began_ms + phase_ms) % FLUSH_MS
    return cluster.unix_ms() < flush_ms


def blocked(cluster):
    """Returns the changefeeds whose send to Kafka blocks."""
    named = cluster.faults.changefeeds("kafka_blocks")
    return {changefeed.id for changefeed in cluster.changefeeds.values()
            if changefeed.id in named and changefeed.running() and _is_kafka(changefeed)}


def holds_owner(cluster, capture):
    """True if this capture has accepted a resignation, and still waits for a sink."""
    return capture.closes_sinks and bool(blocked(cluster))
