"""What a machine keeps on its disk about the shop's machines. It is outside the node's folder, which may be lost."""

from __future__ import annotations

import os
import secrets
import socket
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from ipaddress import IPv4Address
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import absences, rosters
from store_manager.hosting.high_availability.rosters import FIRST, Member, Roster
from store_manager.hosting.network import authorities, interfaces, root_certificate
from store_manager.hosting.node.nodes import CQL_PORT, DATA_CENTER
from store_manager.services.system.machine_states import FULL_COUNT

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.hosting.high_availability.absences import Absence

_JOIN_AGAIN = "Switch it off. To join it again, run `store-manager machines invite` on a machine that sells."


def describe_supersession() -> str | None:
    """Say what to do, if this machine has found the shop restored elsewhere. A single machine can, too."""
    if not machine_files.SUPERSEDED.path.exists():
        return None
    return (
        "The shop was restored on another machine, or resumed there. So this one has stopped, and keeps its data. "
        f"{_JOIN_AGAIN} If the shop must go on with this machine's data instead, run `store-manager machines resume`. "
        "The other machine then stops, and its sales are not carried over."
    )


@dataclass(frozen=True)
class Membership:
    """This machine's part in the shop. Its `address`, and the others' `addresses` by id, are only hints."""

    machine_id: str
    roster: Roster
    address: str
    addresses: dict[str, str] = field(default_factory=dict)
    node_serial: int | None = None
    """The serial of the last node that has joined from this machine."""
    tried_serial: int | None = None
    """The serial of the last node that has begun to join. Each node gets one attempt."""
    absences: tuple[Absence, ...] = ()

    @property
    def member(self) -> Member | None:
        """This machine in the roster, unless it was replaced."""
        return self.roster.find(self.machine_id)

    @property
    def has_node(self) -> bool:
        """Whether this machine's node is part of the ring."""
        return self.member is not None and self.member.serial == self.node_serial

    @property
    def retirement(self) -> str | None:
        """Why this machine must never serve the shop again, if so."""
        if reason := describe_supersession():
            return reason
        return None if self.member else f"This machine was replaced, so it has outdated data. {_JOIN_AGAIN}"

    def find_missed_since_s(self) -> float | None:
        """Return the Unix time since which this machine is known to lack writes, if it is."""
        return (absences.merge(self.member, self.absences).since_s or None) if self.member else None

    def save(self) -> None:
        """Write it, so that it survives a power cut. Raises DeploymentInvalid."""
        private_files.write(machine_files.MEMBERSHIP, asdict(self))


def find() -> Membership | None:
    """Return this machine's membership, or None if it has neither invited nor joined. Raises DeploymentInvalid."""
    try:
        values = machine_files.MEMBERSHIP.read()
        return rosters.parse(Membership, values, roster=Roster.parse(values["roster"]), absences=absences.parse(values))
    except FileNotFoundError, NotADirectoryError:
        return None
    except (OSError, ValueError, LookupError, TypeError, AttributeError) as error:
        raise DeploymentInvalid(
            f"{machine_files.MEMBERSHIP.path} is damaged or can't be read. If two other machines sell, run "
            "`store-manager reset` here, and replace this machine. Otherwise, delete that file, and follow the "
            "restore sheet."
        ) from error


def exists() -> bool:
    """Tell whether this machine has invited or joined."""
    return os.path.lexists(machine_files.MEMBERSHIP.path)


def is_shared() -> bool:
    """Tell whether other machines may serve the data of this machine's node."""
    return (found := find()) is not None and found.roster.is_shared


def has_only_node() -> bool:
    """Tell whether no other machine can have had a node, because those start only when there are three."""
    found = find()
    return found is None or (found.has_node and len(found.roster.members) < FULL_COUNT)


def introduce() -> tuple[str, str]:
    """Return a new id for this machine, and its name."""
    return secrets.token_hex(8), socket.gethostname()


def found(address: str) -> None:
    """Make this machine the first one, with a new authority for the nodes."""
    first = Member(FIRST, *introduce(), serial=0)
    save_authority(authorities.create_authority(f"Store Manager nodes {secrets.token_hex(4)}"))
    Membership(first.machine_id, Roster((first,)), address, node_serial=first.serial).save()


def save_authority(authority: authorities.Identity) -> None:
    """Keep the nodes' authority, and give this machine its certificate."""
    private_files.write(machine_files.AUTHORITY, authority.certificate_pem)
    private_files.write(machine_files.AUTHORITY_KEY, authority.key_pem)
    private_files.write(machine_files.MACHINE_KEY, authorities.issue(authority, IPv4Address(interfaces.LOOPBACK)))


def read_authority() -> authorities.Identity:
    """Return the authority that signs the certificates of machines and nodes. Raises DeploymentInvalid."""
    try:
        return root_certificate.parse(
            machine_files.AUTHORITY.read_bytes(), machine_files.AUTHORITY_KEY.read_bytes(), ""
        )
    except (OSError, DeploymentInvalid) as error:
        raise DeploymentInvalid(
            f"{machine_files.AUTHORITY.path} or its key is damaged. Copy both from another machine of the shop."
        ) from error


def certify_node(address: str) -> None:
    """Give the node a certificate for its present address."""
    private_files.write(machine_files.NODE_KEY, authorities.issue(read_authority(), IPv4Address(address)))


def save_connection(addresses: Iterable[str], jmx_port: int) -> None:
    """Write the settings by which every command in this folder reaches the nodes."""
    values = {
        "CASSANDRA_HOSTS": ",".join(dict.fromkeys(addresses)),
        "CASSANDRA_PORT": CQL_PORT,
        "CASSANDRA_DATACENTER": DATA_CENTER,
        "CASSANDRA_REPLICATION_FACTOR": FULL_COUNT,
        "CASSANDRA_TLS": "true",
        "CASSANDRA_TLS_CA": f'"{machine_files.AUTHORITY.path}"',
        "CASSANDRA_TLS_CERT": f'"{machine_files.MACHINE_KEY.path}"',
        "CASSANDRA_JMX_HOSTS": f"{interfaces.LOOPBACK}:{jmx_port}",
        **dict.fromkeys(("CASSANDRA_TLS_KEY", "CASSANDRA_USERNAME", "CASSANDRA_PASSWORD"), ""),
    }
    text = "".join(f"{name}={value}\n" for name, value in values.items())
    with suppress(OSError):
        if machine_files.CONNECTION.read() == text:
            return
    private_files.write(machine_files.CONNECTION, text)


def forget() -> None:
    """Delete the membership with its keys. Do so only after the node's data are gone or set aside."""
    machine_files.remove_marked(machine_files.Reset.WITH_MEMBERSHIP)
