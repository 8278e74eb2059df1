"""How a shop's machines find each other by multicast DNS, whatever addresses they get.

An announced address is only a hint, which `peer_api` then checks. That the shop was restored stops older machines, so
the shop's root signs that.
"""

from __future__ import annotations

import base64
import secrets
import time
from contextlib import suppress
from ipaddress import IPv4Address
from typing import TYPE_CHECKING

import zeroconf
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

from store_manager.hosting import private_files
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.network import mdns, shop_certificates
from store_manager.services.system import alarms

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.settings import Settings

SERVICE = "_store-machine._tcp.local."
SEARCH_EVERY_S, LOOK_EVERY_S = 4.0, 60.0
"""How often it asks for announcements while a machine is missing, and otherwise."""

_TYPE_PTR = 12
_SIGNATURE = ec.ECDSA(hashes.SHA256())


class Discovery(mdns.Responders):
    """Announces this machine. With a heartbeat, it also tells that heartbeat where the other machines are."""

    every_s = 1.0

    def __init__(self, settings: Settings, heartbeat: Heartbeat | None) -> None:
        super().__init__(settings, "the shop's machines may not find each other")
        self._heartbeat, self._asked_s = heartbeat, -LOOK_EVERY_S
        self._id = heartbeat.membership.machine_id if heartbeat else secrets.token_hex(8)
        self._root, self._restored_at = (
            shop_certificates.read_root(settings),
            alarms.read_note(member_state.RESTORED) or "",
        )

    def announce(self, responder: zeroconf.Zeroconf, network: tuple[str, ...]) -> None:
        """Announce the id, and the last restore."""
        proof = base64.b64encode(self._root.key.sign(_statement_of(self._restored_at), _SIGNATURE)).decode()
        service = zeroconf.ServiceInfo(
            SERVICE,
            f"{self._id}.{SERVICE}",
            peer_api.PORT,
            properties={"address": network[0], "restored": self._restored_at, "proof": proof},
            server=f"{self._id}.local.",
            parsed_addresses=list(network),
        )
        responder.register_service(service, cooperating_responders=True)
        self._asked_s = -LOOK_EVERY_S

    def look_around(self) -> None:
        """Ask for the other machines when that is due, and pass on their addresses."""
        if self._heartbeat is None:
            return
        pause_s = SEARCH_EVERY_S if self._heartbeat.misses_machine() else LOOK_EVERY_S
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
                        self._pass_on(self._heartbeat, service)

    def _pass_on(self, heartbeat: Heartbeat, service: zeroconf.ServiceInfo) -> None:
        told = service.decoded_properties
        heartbeat.add_hint(service.get_name(), str(IPv4Address(told.get("address"))))
        if (restored_at := told.get("restored") or "") > self._restored_at:
            proof = base64.b64decode(told.get("proof") or "")
            self._root.key.public_key().verify(proof, _statement_of(restored_at), _SIGNATURE)
            private_files.write(member_state.path_of(member_state.SUPERSEDED), restored_at)


def _statement_of(restored_at: str) -> bytes:
    return f"Store Manager: this shop was restored at {restored_at}".encode()
