"""The setting PRINTERS: the network printer of each till, as `front=192.168.1.50:9100,back=192.168.1.51`."""

from __future__ import annotations

import ipaddress
import re
from typing import NamedTuple

from store_manager.settings.values import ValueType

RAW_PORT = 9100
"""The port on which nearly every receipt printer listens."""

_ITEM = re.compile(
    r"(?P<till>[a-z0-9][a-z0-9_-]{0,31})\s*=\s*"
    r"(\[(?P<ipv6>[0-9a-f:]+)\]|(?P<host>([a-z0-9_-]{1,63}\.)*[a-z0-9_-]{1,63}))(:(?P<port>[0-9]{1,5}))?"
)


class PrinterAddress(NamedTuple):
    """Where a printer listens."""

    host: str
    port: int

    def __str__(self) -> str:
        """Return `HOST:PORT`."""
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_printers(text: str) -> dict[str, PrinterAddress]:
    """Return each printer by the code of its till. Raises ValueError with a sentence that names the wrong item."""
    printers: dict[str, PrinterAddress] = {}
    for item in filter(None, (part.strip() for part in text.lower().split(","))):
        found = _ITEM.fullmatch(item)
        if not found:
            raise ValueError(f"{item!r} must be a till's code, = and an address, such as front=192.168.1.50:9100")
        address = PrinterAddress(found["ipv6"] or found["host"], int(found["port"] or RAW_PORT))
        if found["ipv6"] or re.fullmatch("[0-9.]+", address.host):
            ipaddress.ip_address(address.host)  # the resolver would read 192.168.1 or 192.168.1.050 as another address
        if address.port not in range(1, 65536):
            raise ValueError(f"{item!r} must have a port from 1 to 65535")
        if found["till"] in printers:
            raise ValueError(f"The till {found['till']} has two printers")
        printers[found["till"]] = address
    return printers


PRINTERS = ValueType(
    "tills' codes with their printers, such as front=192.168.1.50:9100, each till once, separated by commas",
    lambda text: tuple(f"{till}={address}" for till, address in parse_printers(text).items()),
)
