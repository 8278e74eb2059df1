"""The code of an invitation: the address of a member, the fingerprint of the nodes' authority, and a secret."""

from __future__ import annotations

import base64
import hashlib
import re
import textwrap
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Address

from store_manager.hosting.errors import DeploymentInvalid

FINGERPRINT_BYTES, SECRET_BYTES, CHECKSUM_BYTES = 14, 10, 2
_LOOKALIKES = str.maketrans("018", "OIB")


def fingerprint_of(authority_pem: str) -> bytes:
    """Return the beginning of the SHA-256 of a PEM file. It covers the whole file, so nothing can be added to it."""
    return hashlib.sha256(authority_pem.encode()).digest()[:FINGERPRINT_BYTES]


@dataclass(frozen=True)
class Code:
    """An invitation for one machine."""

    address: str
    fingerprint: bytes
    secret: bytes

    def __str__(self) -> str:
        content = IPv4Address(self.address).packed + self.fingerprint + self.secret
        return "-".join(textwrap.wrap(base64.b32encode(content + _checksum_of(content)).decode(), 6))

    @classmethod
    def parse(cls, typed: str) -> Code:
        """Read a code, in any letter case and with any separators. Raises DeploymentInvalid."""
        with suppress(ValueError):
            packed = base64.b32decode(re.sub(r"[\W_]", "", typed).upper().translate(_LOOKALIKES))
            content, checksum = packed[:-CHECKSUM_BYTES], packed[-CHECKSUM_BYTES:]
            if checksum == _checksum_of(content) and len(content) == 4 + FINGERPRINT_BYTES + SECRET_BYTES:
                return cls(str(IPv4Address(content[:4])), content[4:-SECRET_BYTES], content[-SECRET_BYTES:])
        raise DeploymentInvalid("This code is mistyped. Copy it from `store-manager machines invite`.")


def _checksum_of(content: bytes) -> bytes:
    return hashlib.sha256(content).digest()[:CHECKSUM_BYTES]
