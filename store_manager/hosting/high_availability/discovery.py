"""How a shop's machines find each other by multicast DNS, whatever addresses they get.

An announced address is only a hint, which `peer_api` then checks. That the shop was restored stops older machines, so
the shop's root signs that (ADR 054).
"""

from __future__ import annotations

import base64
import secrets
import time
from contextlib import contextmanager, suppress
from ipaddress import IPv4Address
from typing import TYPE_CHECKING

import zeroconf
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

from store_manager import machine_files
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.network import mdns, shop_certificates
from store_manager.maintenance.backups import generations

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.settings import Settings

SERVICE = "_store-machine._tcp.local."
SEARCH_EVERY_S, LOOK_EVERY_S = 4.0, 60.0
"""How often it asks for announcements while a machine is missing, and otherwise."""

_TYPE_PTR = 12
_SIGNATURE = ec.ECDSA(hashes.SHA256())


@contextmanager
def stopping_if_superseded(settings: Settings, end_store: Callable[[], None]) -> Iterator[None]:
    """End the store of a single machine when a newer generation announces itself. Raises DeploymentInvalid."""
    _require_not_superseded()
    try:
        with Discovery(settings, None, end_store).watching():
            yield
    finally:
        _require_not_superseded()


def _require_not_superseded() -> None:
    if reason := member_state.describe_supersession():
        raise DeploymentInvalid(reason)


def follow_resumed_partner(settings: Settings) -> None:
    """Let a superseded member listen for a moment, because another machine of its roster may have been resumed."""
    if settings.store_address and member_state.describe_supersession():
        with Discovery(settings, None).watching():
            time.sleep(SEARCH_EVERY_S)


class Discovery(mdns.Responders):
    """Announces this machine, and listens for a newer generation. It tells a heartbeat where the other machines are."""

    every_s = 1.0

    def __init__(
        self, settings: Settings, heartbeat: Heartbeat | None, on_superseded: Callable[[], None] = lambda: None
    ) -> None:
        super().__init__(settings, "the shop's machines may not find each other")
        self._heartbeat, self._on_superseded, self._asked_s = heartbeat, on_superseded, -LOOK_EVERY_S
        self._next_stop_s = 0.0
        self._id = membership.machine_id if (membership := member_state.find()) else secrets.token_hex(8)
        self._root, self._announced_at = shop_certificates.read_root(settings), _read_own_time()

    def is_wanted(self) -> bool:
        """Pause for one round when the generation has changed, so that the new one is announced."""
        before, self._announced_at = self._announced_at, _read_own_time()
        return before == self._announced_at

    def announce(self, responder: zeroconf.Zeroconf, network: tuple[str, ...]) -> None:
        """Announce the id, and the last restore."""
        proof = base64.b64encode(self._root.key.sign(_statement_of(self._announced_at), _SIGNATURE)).decode()
        service = zeroconf.ServiceInfo(
            SERVICE,
            f"{self._id}.{SERVICE}",
            peer_api.PORT,
            properties={"address": network[0], "restored": self._announced_at, "proof": proof},
            server=f"{self._id}.local.",
            parsed_addresses=list(network),
        )
        responder.register_service(service, cooperating_responders=True)
        self._asked_s = -LOOK_EVERY_S

    def look_around(self) -> None:
        """Ask for the other machines when that is due, and pass on their addresses."""
        pause_s = SEARCH_EVERY_S if self._heartbeat and self._heartbeat.misses_machine() else LOOK_EVERY_S
        if is_due := time.monotonic() - self._asked_s >= pause_s:
            self._asked_s = time.monotonic()
        for responder in self.responders.values():
            if is_due:
                mdns.ask(responder, SERVICE, _TYPE_PTR)
            for record in responder.cache.entries_with_name(SERVICE):
                if isinstance(record, zeroconf.DNSPointer):  # type: ignore[attr-defined]
                    with suppress(zeroconf.Error, ValueError, InvalidSignature):
                        service = zeroconf.ServiceInfo(SERVICE, record.alias)
                        service.load_from_cache(responder)
                        self._pass_on(service)
        if read_superseding_time() and time.monotonic() >= self._next_stop_s:
            self._next_stop_s = time.monotonic() + LOOK_EVERY_S  # a signal can get lost
            self._on_superseded()

    def _pass_on(self, service: zeroconf.ServiceInfo) -> None:
        told = service.decoded_properties
        if self._heartbeat:
            self._heartbeat.add_hint(service.get_name(), str(IPv4Address(told.get("address"))))
        if (restored_at := told.get("restored") or "") <= _read_own_time():
            return
        proof = base64.b64decode(told.get("proof") or "")
        self._root.key.public_key().verify(proof, _statement_of(restored_at), _SIGNATURE)
        superseded_at = read_superseding_time()
        if (membership := member_state.find()) and membership.roster.find(service.get_name()):
            if restored_at >= superseded_at:
                machine_files.SUPERSEDED.delete()
            generations.announce(restored_at)
        elif restored_at > superseded_at:
            private_files.write(machine_files.SUPERSEDED, restored_at)


def read_superseding_time() -> str:
    """Return the time of the restore that has stopped this machine, or nothing."""
    return machine_files.SUPERSEDED.find() or ""


def _read_own_time() -> str:
    return machine_files.RESTORED_AT.find() or ""


def _statement_of(restored_at: str) -> bytes:
    return f"Store Manager: this shop was restored at {restored_at}".encode()
