"""The setting PRINTERS: the network printers and their names, as `front=192.168.1.50:9100,192.168.1.51`."""

from __future__ import annotations

import ipaddress
import re
from typing import NamedTuple

from store_manager.settings.values import ValueType

RAW_PORT = 9100
"""The port on which nearly every receipt printer listens."""

_ITEM = re.compile(
    r"((?P<name>[a-z0-9][a-z0-9_-]{0,31})\s*=\s*)?"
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
    """Return each printer by its name. Raises ValueError with a sentence that names the wrong item.

    An address without a name is called after its position in the list, such as `printer-1`.
    """
    printers: dict[str, PrinterAddress] = {}
    for position, item in enumerate(filter(None, (part.strip() for part in text.lower().split(","))), start=1):
        found = _ITEM.fullmatch(item)
        if not found or not (found["name"] or re.search("[.:]", item)):  # a single word may be a name alone
            raise ValueError(f"{item!r} must be an address such as 192.168.1.50, or a name, = and an address")
        address = PrinterAddress(found["ipv6"] or found["host"], int(found["port"] or RAW_PORT))
        if found["ipv6"] or re.fullmatch("[0-9.]+", address.host):
            ipaddress.ip_address(address.host)  # the resolver would read 192.168.1 or 192.168.1.050 as another address
        if address.port not in range(1, 65536):
            raise ValueError(f"{item!r} must have a port from 1 to 65535")
        if (name := found["name"] or f"printer-{position}") in printers:
            raise ValueError(f"There are two printers with the name {name}")
        printers[name] = address
    return printers


PRINTERS = ValueType(
    "printers' addresses, with or without a name, such as front=192.168.1.50:9100, separated by commas",
    lambda text: tuple(f"{name}={address}" for name, address in parse_printers(text).items()),
)
