"""The permanent token that a release gives its sidecars, and whether the API server accepts it."""

import base64
import urllib.error
import urllib.request

import node

# The API server remembers a valid token for ten seconds.
REFUSAL_S = 30


def works(world, token):
    """True unless the API server answers 401."""
    request = urllib.request.Request(f"{node.API}/api/v1/namespaces/{world.namespace}/pods",
                                     headers={"Authorization": f"Bearer {token}"})
    try:
        with urllib.request.urlopen(request, context=node.admin()[0], timeout=30):
            return True
    except urllib.error.HTTPError as error:
        return error.code != 401


def read(world):
    """Returns the token, which must work."""
    token = base64.b64decode(world.get("secrets", "ticdc-drain-token")["data"]["token"]).decode()
    assert works(world, token)
    return token


def expect_refusal(world, token):
    node.wait_for("the API server refuses the sidecars' token", lambda: not works(world, token), REFUSAL_S)
