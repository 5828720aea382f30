"""Keeps the downstream's password from TiCDC, whose new architecture logs its sink URI, and stores it in PD.

TiCDC gets a substitute, which only this run's proxy accepts. The proxy turns a login's proof of the substitute into a
proof of the real password. Both proofs have the same length, so the rest of the packet stays as it is.
"""

import hashlib
import secrets

_GREETING, _SWITCH_PLUGIN = 0x0A, 0xFE  # the first byte of the server's two messages with a salt
_SALT = 20


def _xor(left: bytes, right: bytes) -> bytes:
    return bytes(a ^ b for a, b in zip(left, right))


def _native_proof(password: bytes, salt: bytes) -> bytes:
    """The plugin mysql_native_password."""
    digest = hashlib.sha1(password).digest()
    return _xor(digest, hashlib.sha1(salt + hashlib.sha1(digest).digest()).digest())


def _sha2_proof(password: bytes, salt: bytes) -> bytes:
    """The plugin caching_sha2_password. The server accepts it, because the mysql client has logged in before."""
    digest = hashlib.sha256(password).digest()
    return _xor(digest, hashlib.sha256(hashlib.sha256(digest).digest() + salt).digest())


def salt_of(message: bytes) -> bytes | None:
    """Returns the salt in a message that the server sends during a login, if it has any."""
    after_name = message.partition(b"\0")[2]  # of the server's version, or of the plugin
    if message[0] == _GREETING:
        return after_name[4:12] + after_name[31:43]
    return after_name[:_SALT] if message[0] == _SWITCH_PLUGIN else None


class Passwords:
    def __init__(self, real: str) -> None:
        self.substitute = secrets.token_hex(16) if real else ""
        self._real = real.encode(errors="surrogateescape")

    def translate(self, packet: bytes, salt: bytes) -> bytes:
        for proof in (_native_proof, _sha2_proof):
            packet = packet.replace(proof(self.substitute.encode(), salt), proof(self._real, salt))
        return packet
