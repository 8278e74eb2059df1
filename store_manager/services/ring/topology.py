"""The ring as the driver knows it: the nodes, the tokens of each, and the nodes that hold a key.

This is a snapshot, made without asking any node. `store_manager.services.ring.node_status` asks them for their state.
"""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from cassandra.metadata import Murmur3Token

from store_manager.utils.token_ring import shares

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping


@dataclass(frozen=True)
class Member:
    """One node of the cluster.

    `internode_address` is its address among the nodes, which they also use in traces. `up` is None if the driver does
    not connect to the node, as in another data centre. `owns` is its share of the ring, from 0 to 1, without replicas.
    """

    address: str
    internode_address: str
    datacenter: str
    rack: str
    release: str
    up: bool | None
    tokens: tuple[int, ...]
    owns: float


@dataclass(frozen=True)
class Range:
    """The tokens after `after`, up to and including `until`, with their owner and the replicas in order."""

    after: int
    until: int
    owner: str
    replicas: tuple[str, ...]


@dataclass(frozen=True)
class KeyLocation:
    """Where a key is: its token, and the replicas in order."""

    key: bytes
    token: int
    replicas: tuple[str, ...]


@dataclass(frozen=True)
class Ring:
    """All nodes by address, and all token ranges in order; the last range wraps round."""

    keyspace: str
    members: tuple[Member, ...]
    ranges: tuple[Range, ...]

    def locate(self, key: bytes) -> KeyLocation:
        """Return the location of the partition with this serialised key."""
        token = int(Murmur3Token.from_key(key).value)
        if not self.ranges:
            return KeyLocation(key, token, ())
        # A range includes its last token. After the last range the ring starts again with the first one.
        position = bisect_left([one.until for one in self.ranges], token) % len(self.ranges)
        return KeyLocation(key, token, self.ranges[position].replicas)

    def name(self, internode_address: str) -> str:
        """Return the address of the node with this internode address, or the argument if there is no such node."""
        for member in self.members:
            if internode_address == member.internode_address:
                return member.address
        return internode_address


def read_ring(raw: Any, keyspace: str) -> Ring:
    """Return the present ring, with the replicas of this keyspace."""
    metadata = raw.cluster.metadata
    owners = dict(metadata.token_map.token_to_host_owner) if metadata.token_map else {}
    tokens: dict[str, list[int]] = {}
    for token, host in sorted(owners.items()):
        tokens.setdefault(str(host.address), []).append(int(token.value))
    owned = shares(tokens)
    members = [
        _build_member(host, tokens.get(str(host.address), []), owned.get(str(host.address), 0.0))
        for host in metadata.all_hosts()
    ]
    return Ring(keyspace, tuple(sorted(members, key=_by_location)), tuple(_find_ranges(metadata, owners, keyspace)))


def _by_location(member: Member) -> tuple[Any, ...]:
    return member.datacenter, member.rack, member.tokens[:1], member.address


def _build_member(host: Any, tokens: list[int], owns: float) -> Member:
    return Member(
        address=str(host.address),
        internode_address=str(host.broadcast_address or host.address),
        datacenter=str(host.datacenter),
        rack=str(host.rack),
        release=str(host.release_version),
        up=host.is_up,
        tokens=tuple(tokens),
        owns=owns,
    )


def _find_ranges(metadata: Any, owners: Mapping[Any, Any], keyspace: str) -> Iterable[Range]:
    ordered = sorted(owners)
    for position, token in enumerate(ordered):
        replicas = metadata.token_map.get_replicas(keyspace, token)
        yield Range(
            after=int(ordered[position - 1].value),
            until=int(token.value),
            owner=str(owners[token].address),
            replicas=tuple(str(host.address) for host in replicas),
        )
