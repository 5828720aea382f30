"""What the measurement needs from PD: its clock, its changefeeds, and the removal of a TiCDC cluster's traces."""

import base64
import email.utils
import http.client
import re
import urllib.parse
from typing import Any

from capture import request
from targets import Unusable
from waiting import BadResponse

_SAFEPOINTS = "/pd/api/v1/gc/safepoint"
_REQUEST_S = 5
# Before v6.2, a changefeed's key had no cluster and no keyspace. __backup__ has the copies that a migration leaves.
_CHANGEFEED_KEY = re.compile(r"/tidb/cdc/(?!__backup__/)(?:([^/]+)/([^/]+)/)?changefeed/info/(.+)")


def _call(pd: str, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
    response = request(pd, method, path, body, _REQUEST_S)
    if response.status != 200:
        raise BadResponse(f"{method} {pd}{path}: {response.status} {' '.join(response.text.split())[:200]}")
    return response.json()


def clock_s(pd: str) -> float:
    """Returns PD's time, rounded up. Checkpoints go by that clock, which need not be this machine's."""
    connection = http.client.HTTPConnection(pd, timeout=_REQUEST_S)
    try:
        connection.request("GET", "/pd/api/v1/version")
        date = connection.getresponse().getheader("Date", "")
        return email.utils.parsedate_to_datetime(date).timestamp() + 1
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise BadResponse(f"PD tells no time: {error}") from None
    finally:
        connection.close()


def _key_range(prefix: str) -> dict[str, str]:
    """Returns etcd's form of all keys with this prefix."""
    after = prefix[:-1] + chr(ord(prefix[-1]) + 1)
    return {name: base64.b64encode(key.encode()).decode() for name, key in (("key", prefix), ("range_end", after))}


def list_changefeeds(pd: str) -> list[str]:
    """Returns the changefeeds of all TiCDC clusters of this PD, in any state. Raises BadResponse if it cannot tell."""
    response = _call(pd, "POST", "/v3/kv/range", {**_key_range("/tidb/cdc/"), "keys_only": True})
    try:
        # etcd leaves out each field that is empty or zero, so only the header tells "none" from another response.
        is_complete = "revision" in response["header"] and len(response.get("kvs", [])) == int(response.get("count", 0))
        keys = [base64.b64decode(each["key"]).decode(errors="replace") for each in response.get("kvs", [])]
    except (KeyError, TypeError, ValueError):
        is_complete = False
    if not is_complete:
        raise BadResponse("its response is no complete list of keys")
    return sorted(f"{found[2] or 'default'}/{found[3]} of the cluster {found[1] or 'default'}"
                  for found in map(_CHANGEFEED_KEY.fullmatch, keys) if found)


def _list_safepoints(pd: str) -> list[str]:
    return [each["service_id"] for each in _call(pd, "GET", _SAFEPOINTS)["service_gc_safe_points"]]


def _is_of_cluster(safepoint: str, cluster_id: str, addresses: set[str]) -> bool:
    """Each capture of the new architecture also has a safepoint of two hours, which is named after its address."""
    nodes = [f"_node_{re.sub('[.:]', '_', address)}_" for address in addresses]
    return safepoint.startswith(f"ticdc-{cluster_id}-") or any(node in safepoint for node in nodes)


def remove_cluster(pd: str, cluster_id: str, addresses: set[str]) -> None:
    """Removes the changefeeds and GC safepoints of a TiCDC cluster whose captures have ended.

    TiCDC's API would need a working cluster, and both it and `cdc cli unsafe reset` leave some safepoints.
    """
    prefixes = (f"/tidb/cdc/{cluster_id}/", f"/tidb/cdc_new/{cluster_id}/", f"/topology/ticdc/ticdc-{cluster_id}-")
    try:
        for prefix in prefixes:
            _call(pd, "POST", "/v3/kv/deleterange", _key_range(prefix))
        for safepoint in _list_safepoints(pd):
            if _is_of_cluster(safepoint, cluster_id, addresses):
                _call(pd, "DELETE", f"{_SAFEPOINTS}/{urllib.parse.quote(safepoint)}")
    except (BadResponse, KeyError, TypeError) as error:
        raise Unusable(f"PD={pd} does not remove the TiCDC cluster {cluster_id}: {error}. Its GC safepoints expire "
                       "within two hours. To remove its changefeeds when PD works again, run: "
                       f"cdc cli unsafe reset --pd http://{pd} --cluster-id {cluster_id}") from None


def check_removal(pd: str) -> None:
    """Raises Unusable unless PD serves both kinds of route that remove_cluster() needs."""
    try:
        _call(pd, "POST", "/v3/kv/range", _key_range("/tidb/cdc/drain-bench/"))
        _list_safepoints(pd)
    except (BadResponse, KeyError, TypeError) as error:
        raise Unusable(f"PD={pd} would not let the measurement clean up: {error}. Name the client port of a PD "
                       "that has a TiKV, and leave its enable-grpc-gateway on.") from None
