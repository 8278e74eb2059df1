"""The TLS context with which the store calls other servers."""

import ssl
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from os import PathLike


def make_client_context(authorities: str | PathLike[str] | None = None) -> ssl.SSLContext:
    """Return a context that checks a server's name, and trusts the authorities of this file or else the system's.

    Python's default also refuses an authority without the extension `keyUsage`. Neither `openssl req -x509` nor Java's
    `keytool` adds that by itself, so many a cluster or mail server of an operator has none.
    """
    context = ssl.create_default_context(cafile=authorities or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context
