"""The addresses of a shop's machines, and the one that its clients use."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address
from typing import TYPE_CHECKING

from store_manager.hosting.errors import DeploymentInvalid

if TYPE_CHECKING:
    from collections.abc import Sequence

MACHINE_COUNT = 3
USUAL_PREFIX_LENGTH = 24

type Host = IPv4Address | IPv6Address | str
"""An IP address, or a DNS name in lower case."""

_DNS_NAME = re.compile(r"([a-z0-9][a-z0-9-]{0,62}\.)*[a-z][a-z0-9-]{0,62}")


@dataclass(frozen=True)
class Addresses:
    """Clients use `shop`. keepalived moves `floating` between the machines; it is None behind a load balancer."""

    machines: tuple[IPv4Address, ...]
    shop: Host
    floating: IPv4Address | None

    @property
    def likely_subnet(self) -> IPv4Network:
        """The smallest network of at least the usual size that has all machines. Only they know their real netmask."""
        subnet = IPv4Network((self.machines[0], USUAL_PREFIX_LENGTH), strict=False)
        while not all(machine in subnet for machine in self.machines):
            subnet = subnet.supernet()
        return subnet

    @classmethod
    def parse(cls, machines: Sequence[str], shop: str, floating: str | None, *, load_balancer: bool) -> Addresses:
        """Read what an operator typed; raises DeploymentInvalid."""
        own, host = tuple(map(_parse_ipv4, machines)), parse_host(shop)
        if not len(own) == len(set(own)) == MACHINE_COUNT:
            raise DeploymentInvalid(f"Name {MACHINE_COUNT} different machines, not {', '.join(machines)}.")
        if load_balancer and floating:
            raise DeploymentInvalid("Choose either --floating-address or --load-balancer.")
        if not isinstance(host, str):
            host = _parse_ipv4(shop)
            if floating and _parse_ipv4(floating) != host:
                raise DeploymentInvalid("--floating-address is only for a --shop-address that is a name.")
        elif not (floating or load_balancer):
            raise DeploymentInvalid(f"{host} is a name: give its address as --floating-address, or --load-balancer.")
        shared = None if load_balancer else _parse_ipv4(floating or shop)
        if host in own or shared in own:
            raise DeploymentInvalid(f"{shared or host} belongs to one machine: the shop needs a fourth address.")
        return cls(own, host, shared)


def parse_host(text: str) -> Host:
    """Read an IP address or a DNS name; raises DeploymentInvalid."""
    with suppress(ValueError):
        return ip_address(text.strip().strip("[]"))
    with suppress(UnicodeError):
        name = text.strip().removesuffix(".").encode("idna").decode().lower()
        if _DNS_NAME.fullmatch(name):
            return name
    raise DeploymentInvalid(f"{text!r} is not an IP address or a host name: write it without https:// and port.")


def _parse_ipv4(text: str) -> IPv4Address:
    try:
        address = IPv4Address(text.strip())
    except ValueError:
        raise DeploymentInvalid(f"{text!r} is not an IPv4 address such as 192.168.1.21.") from None
    if address.is_loopback or address.is_unspecified or address.is_multicast or address.is_reserved:
        raise DeploymentInvalid(f"Other machines can't reach {address}: use an address of the shop's network.")
    return address
