"""The address by which a shop's devices find the store: a name in `.local`, or a fixed address."""

from __future__ import annotations

import re
import unicodedata
from ipaddress import IPv6Address

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import interfaces
from store_manager.hosting.network.addresses import parse_host

DOMAIN = ".local"
MAX_LENGTH = 63
"""The limit of one part of a DNS name."""

_SPELLINGS = str.maketrans(
    {"œ": "oe", "æ": "ae", "ø": "o", "ł": "l", "đ": "d", "'": "", "\N{RIGHT SINGLE QUOTATION MARK}": ""}
)


def to_address(name: str) -> str:
    """Return `chez-lea.local` for "Chez Léa". Raises DeploymentInvalid."""
    typed = name.strip().casefold().removesuffix(".").removesuffix(DOMAIN)
    if re.fullmatch(r"\d+(\.\d+){3}|\w+://.*", typed):
        raise DeploymentInvalid(f"{name.strip()} is no name. For a fixed address, use --address.")
    letters = "".join(one for one in unicodedata.normalize("NFKD", typed) if not unicodedata.combining(one))
    label = "-".join(re.findall(r"[^\W_]+", letters.casefold().translate(_SPELLINGS)))
    if not re.fullmatch(r"[a-z0-9-]+", label):
        raise DeploymentInvalid("Write the name with the letters a to z or digits. Accents and spaces are allowed.")
    if len(label) > MAX_LENGTH:
        raise DeploymentInvalid(f"The name may have at most {MAX_LENGTH} characters.")
    return label + DOMAIN


def read_fixed_address(text: str) -> str:
    """Return an IPv4 address of this machine, or a DNS name. Raises DeploymentInvalid."""
    host = parse_host(text)
    if isinstance(host, IPv6Address):
        raise DeploymentInvalid(f"{host} is an IPv6 address. Use one such as 192.168.1.20.")
    if is_foreign(str(host)):
        own = ", ".join(interfaces.list_addresses())
        raise DeploymentInvalid(f"This machine does not have the address {host}. It has {own}.")
    return str(host)


def is_foreign(address: str) -> bool:
    """Tell whether this is an IP address that this machine does not have."""
    host = parse_host(address)
    return not (isinstance(host, str) or host.is_loopback or address in interfaces.list_addresses())


def is_announced(address: str) -> bool:
    """Tell whether devices find this address by multicast DNS."""
    return address.endswith(DOMAIN)
