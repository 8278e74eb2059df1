"""A member's side of `peer_api`: it gives members statuses and invitations, and a joining machine the shop's keys.

One machine admits: the lowest number that stays. Only its memory has the invitations, so a restart ends them.
"""

from __future__ import annotations

import hashlib
import secrets
import threading
import time
from contextlib import suppress
from dataclasses import asdict
from ipaddress import IPv4Address
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import join_codes, member_state, peer_api, shared_settings
from store_manager.hosting.high_availability.cluster_view import Status
from store_manager.hosting.high_availability.rosters import FIRST, NODE_PORTS
from store_manager.hosting.network import shop_certificates
from store_manager.hosting.node.nodes import CQL_PORT
from store_manager.services.system.machine_states import FULL_COUNT, GrowthStep

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.hosting.high_availability.peer_api import Message
    from store_manager.hosting.high_availability.rosters import Member

VALID_MINUTES = 15
PORTS = (*NODE_PORTS, peer_api.PORT, CQL_PORT)
"""The TCP ports at which the machines must reach each other."""

ALLOW_PORTS = f"Let the firewalls allow TCP {NODE_PORTS[0]} to {peer_api.PORT} and {CQL_PORT}, and UDP 5353."


class JoinServer:
    """Responds to the other machines. `data` is the folder of this machine's node."""

    def __init__(self, heartbeat: Heartbeat, data: Path) -> None:
        self._heartbeat, self._data, self._lock = heartbeat, data, threading.Lock()
        self._authority = member_state.read_authority()
        self._invitations: dict[bytes, tuple[float, Member | None]] = {}
        """By the digest of its secret: when an invitation ends, and whom the invited machine replaces."""

    def respond(self, request: Message, is_member: bool) -> Message:  # noqa: FBT001 - `peer_api` calls it so
        """Return the response to a request. Raises DeploymentInvalid."""
        match request["call"]:
            case "exchange" if is_member:
                return asdict(self._heartbeat.exchange(Status.parse(request["status"])))
            case "invite" if is_member:
                return self._invite(request)
            case "greet":
                return {"authority": self._authority.certificate_pem, "time_s": clocks.system_time().timestamp()}
            case "look":
                return self._describe(request)
            case "check":
                return self._check(request)
            case "join":
                with self._lock:
                    return self._admit(request)
        raise DeploymentInvalid("Only the shop's machines may ask that.")

    def _invite(self, request: Message) -> Message:
        self._heartbeat.call_unheard()
        view = self._heartbeat.view()
        replaced = next((one for one in view.roster.members if one.number == request["replace"]), None)
        if request["replace"] and replaced is None:
            raise DeploymentInvalid(f"The shop has no machine {request['replace']}.")
        if (host := require_room(view, replaced)) != view.me:
            return dict(self._heartbeat.ask(view.statuses[host.number].address, request))
        secret = secrets.token_bytes(join_codes.SECRET_BYTES)
        self._invitations[hashlib.sha256(secret).digest()] = time.monotonic() + 60 * VALID_MINUTES, replaced
        return {
            "code": str(
                join_codes.Code(view.own.address, join_codes.fingerprint_of(self._authority.certificate_pem), secret)
            )
        }

    def _require_invitation(self, request: Message, view: View) -> Member | None:
        end_s, replaced = self._invitations.get(_digest_of(request), (0, None))
        present = view.roster.find(replaced.machine_id) if replaced else None
        if time.monotonic() >= end_s or (replaced and not present):
            raise DeploymentInvalid(
                f"This code is wrong, used, or older than {VALID_MINUTES} minutes. Get a new one from "
                "`store-manager machines invite`."
            )
        if request["build"] != view.own.build:
            raise DeploymentInvalid(
                f"The shop runs another release: build {view.own.build}, and the new machine has {request['build']}. "
                f"Run `git checkout {view.own.build}` on the new machine, or `make upgrade` on the shop's."
            )
        require_room(view, present)
        return present

    def _describe(self, request: Message) -> Message:
        replaced, settings = self._require_invitation(request, self._heartbeat.view()), self._heartbeat.settings
        return {
            "size_bytes": sum(map(_size_of, self._data.glob("data/*/*/*.db"))),
            "replaced": replaced and replaced.machine_id,
            "settings": {"STORE_ADDRESS": settings.store_address, "HTTP_PORT": str(settings.http_port)},
        }

    def _check(self, request: Message) -> Message:
        """Try the ports at which the invited machine listens meanwhile, and return those that it has to try."""
        view, address = self._heartbeat.view(), str(IPv4Address(request["address"]))
        replaced, endpoints = self._require_invitation(request, view), []
        for port in PORTS:
            if not peer_api.accepts(address, port):
                raise DeploymentInvalid(f"The shop can't reach the new machine at {address}:{port}. {ALLOW_PORTS}")
        for one in view.roster.members:
            if one != replaced and (status := view.statuses.get(one.number)):
                ports = (peer_api.PORT, one.port, CQL_PORT) if view.has_node(one) else (peer_api.PORT,)
                endpoints += [(status.address, port) for port in ports]
        return {"endpoints": endpoints}

    def _admit(self, request: Message) -> Message:
        heartbeat, view = self._heartbeat, self._heartbeat.view()
        replaced, address = self._require_invitation(request, view), str(IPv4Address(request["address"]))
        number = replaced.number if replaced else len(view.roster.members) + 1
        step = GrowthStep.SURVIVORS if view.roster.is_shared else GrowthStep.WAITING
        roster = view.roster.with_new_node(step, number, str(request["machine_id"]), str(request["name"])[:64])
        root = shop_certificates.read_root(heartbeat.settings)
        acceptance = {
            "roster": asdict(roster),
            "addresses": {one.machine_id: one.address for one in view.statuses.values()},
            "settings": shared_settings.read(heartbeat.settings),
            "root": (root.certificate_pem, root.key_pem),
            "authority": (self._authority.certificate_pem, self._authority.key_pem),
            "restored_at": machine_files.RESTORED_AT.find(),
        }
        if not heartbeat.advance(view.roster, roster):
            raise DeploymentInvalid("The shop's machines have just changed. Try again.")
        del self._invitations[_digest_of(request)]
        heartbeat.add_hint(request["machine_id"], address)
        return acceptance


def require_room(view: View, replaced: Member | None) -> Member:
    """Return the machine that admits, which is the first that stays. Raises DeploymentInvalid unless one may join now.

    The new machine takes the place of `replaced`, or for None a free one. The first row that applies refuses it:

    | the data are  | it is refused if                                |
    |---------------|-------------------------------------------------|
    | any           | it replaces none, and the shop has three        |
    | not shared    | it replaces the first machine                   |
    | not shared    | the copying has begun                           |
    | any           | the node that it replaces still works           |
    | not shared    | the first machine's node is down                |
    | shared        | the node of any machine that stays is down      |
    """
    roster = view.roster
    staying = [member for member in roster.members if member != replaced]
    if replaced is None and len(staying) == FULL_COUNT:
        raise _shop_is_full_error(view)
    if not roster.is_shared:
        _require_first_machine_waiting(view, replaced)
    if replaced and _has_working_node(view, replaced):
        raise DeploymentInvalid(f"The node of {replaced} works. To replace that machine, switch it off first.")
    needed = staying if roster.is_shared else staying[:1]
    if down := [member for member in needed if not view.has_node(member)]:
        raise _nodes_are_down_error(view, down)
    return staying[0]


def _nodes_are_down_error(view: View, down: list[Member]) -> DeploymentInvalid:
    """Name a silent machine first: a machine that is alone stops its own node too."""
    if silent := [member for member in down if member.number not in view.statuses]:
        return DeploymentInvalid(
            f"This needs {silent[0]}, which is down. "
            "If it is lost too, run `store-manager machines rescue FILE` on the last machine."
        )
    return DeploymentInvalid(
        f"This needs the node of {down[0]}. That machine runs, but its node does not respond. "
        "If it has just started, try again in a minute. Otherwise, run `make status` there."
    )


def _shop_is_full_error(view: View) -> DeploymentInvalid:
    down = [member for member in view.roster.members if not view.works(member)]
    advice = f" If {down[0]} is lost, add --replace {down[0].number}." if down else ""
    return DeploymentInvalid(f"The shop has its three machines.{advice}")


def _require_first_machine_waiting(view: View, replaced: Member | None) -> None:
    """Raise DeploymentInvalid unless the first machine, which alone has all data, stays and has not begun to copy."""
    if replaced and replaced.number == FIRST:
        raise DeploymentInvalid("Only the first machine has all data so far. If it is lost, follow the restore sheet.")
    if view.roster.step != GrowthStep.WAITING:
        raise DeploymentInvalid("The data are being copied. Try again in a minute.")


def _has_working_node(view: View, member: Member) -> bool:
    """Tell whether a machine says that its node works, or is silent while another node still hears its node."""
    if member.number in view.statuses:
        return view.has_node(member)
    has_joined = view.roster.step in (
        GrowthStep.FACTOR_3,
        GrowthStep.READY,
    )  # earlier, the node with its token may be another machine's
    return has_joined and view.is_seen(member)


def _digest_of(request: Message) -> bytes:
    return hashlib.sha256(bytes.fromhex(request["secret"])).digest()


def _size_of(path: Path) -> int:
    with suppress(OSError):  # the node deletes files meanwhile
        return path.stat().st_size
    return 0
