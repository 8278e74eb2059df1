"""The invited machine's side of a join. It sends the secret only to a machine that has the code's authority."""

from __future__ import annotations

import shutil
import socket
import time
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import join_codes, member_state, peer_api, shared_settings
from store_manager.hosting.high_availability.join_server import ALLOW_PORTS, PORTS
from store_manager.hosting.high_availability.member_state import Membership
from store_manager.hosting.high_availability.rosters import Roster
from store_manager.hosting.network import mdns, ports, root_certificate, shop_certificates
from store_manager.hosting.node import resources
from store_manager.hosting.system import env_edits
from store_manager.settings import Settings, to_environment
from store_manager.utils.build_id import describe_build

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.peer_api import Message
    from store_manager.hosting.network.authorities import Identity

MAX_SKEW_S = 2.0


class JoiningMachine:
    """A machine with a valid code. Only `join` changes anything. Each step raises StoreError with the reason."""

    def __init__(self, code: join_codes.Code, address: str) -> None:
        self._code, self._context = code, peer_api.make_joining_context(_greet(code))
        self._machine_id, name = member_state.introduce()
        self._address = address
        self._request = {"secret": code.secret.hex(), "build": describe_build(), "address": address}
        self._request |= {"machine_id": self._machine_id, "name": name}
        self._shop = self._ask("look")
        self.shop: str = self._shop["settings"]["STORE_ADDRESS"]
        self.replaced: str | None = self._shop["replaced"]
        """The id of the machine whose place it takes."""

    def _ask(self, call: str) -> Message:
        return peer_api.call(self._code.address, self._context, self._request | {"call": call})

    def check(self, settings: Settings, home: Path) -> None:
        """Check the disk of this folder, and the ports in both directions."""
        needed_mb = resources.DISK_MB + 2 * self._shop["size_bytes"] // 2**20
        free_mb = shutil.disk_usage(next(one for one in (home, *home.parents) if one.exists())).free // 2**20
        if free_mb < needed_mb:
            raise DeploymentInvalid(f"The shop needs {needed_mb:,} MB on the disk of {home}, and {free_mb:,} are free.")
        with ExitStack() as listeners:
            for port in PORTS:
                resources.require_free_port(self._address, port)
                listeners.enter_context(socket.create_server((self._address, port)))
            endpoints = self._ask("check")["endpoints"]
        for other, port in endpoints:
            if not peer_api.accepts(other, port):
                raise DeploymentInvalid(f"This machine can't reach the shop's at {other}:{port}. {ALLOW_PORTS}")
        joined = self.preview(settings)
        ports.choose(joined, joined.http_host)
        if not mdns.is_found(joined):
            raise DeploymentInvalid(f"This machine does not find {self.shop} by multicast DNS. {ALLOW_PORTS}")

    def preview(self, settings: Settings) -> Settings:
        """Return these settings with the shop's address and port."""
        return env_edits.preview(settings, self._shop["settings"])

    def join(self, before: Settings, own: dict[str, str]) -> Membership:
        """Use up the code, and write the shop's keys and settings, with these of this machine."""
        acceptance = self._ask("join")
        member_state.save_authority(_parse_identity(*acceptance["authority"]))
        values = acceptance["settings"] | own
        for name in shared_settings.FILES:
            if values[name]:
                file = machine_files.SHARED_CERTIFICATE.named(name.lower()).inside(Path(own["STORE_CERTIFICATES"]))
                private_files.write(file, values[name])
                values[name] = str(file.path)
        settings, present = env_edits.preview(before, values), to_environment(before)
        shop_certificates.save_root(settings, _parse_identity(*acceptance["root"]))
        shop_certificates.renew(settings)
        changed = {name: value for name, value in values.items() if value != present[name]}
        env_edits.update(machine_files.ENV_FILE.path, changed | own)
        if acceptance["restored_at"] is None:
            machine_files.RESTORED_AT.delete()
        else:
            machine_files.RESTORED_AT.write_or_log(acceptance["restored_at"])
        machine_files.WAS_MEMBER.delete()
        roster = Roster.parse(acceptance["roster"])
        membership = Membership(self._machine_id, roster, self._address, acceptance["addresses"])
        membership.save()
        return membership


def _parse_identity(certificate_pem: str, key_pem: str) -> Identity:
    return root_certificate.parse(certificate_pem.encode(), key_pem.encode(), "The shop's response")


def _greet(code: join_codes.Code) -> str:
    """Return the nodes' authority. The clock is checked here, because with a very wrong one no certificate is valid."""
    sent_at_s, sent_s = clocks.system_time().timestamp(), time.monotonic()
    greeting = peer_api.call(code.address, peer_api.make_joining_context(None), {"call": "greet"})
    if join_codes.fingerprint_of(authority := str(greeting.get("authority"))) != code.fingerprint:
        raise DeploymentInvalid(f"The machine at {code.address} did not make this code. Get a new one from the shop.")
    if not -MAX_SKEW_S <= (skew_s := greeting["time_s"] - sent_at_s) <= MAX_SKEW_S + time.monotonic() - sent_s:
        raise DeploymentInvalid(
            f"This machine's clock differs from the shop's by {abs(skew_s):,.0f} s. Let both set their clocks from the "
            "network: `sudo timedatectl set-ntp true`."
        )
    return authority
