"""The checks that tell why a till is offline. Each text says what is wrong, and what to do."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.errors import StoreError
from store_manager.hosting.care import phases
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.network import host_names, interfaces, ports, presence, shop_certificates
from store_manager.hosting.run import busy_ports, scheduled_backups
from store_manager.hosting.system import clock_monitor
from store_manager.services.system import alarms, disks, machine_states
from store_manager.settings.declarations import is_loopback

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.care.installations import Installation
    from store_manager.settings import Settings

SET_CLOCK = "If the date or the time is wrong, run `sudo timedatectl set-ntp true`, or set the clock by hand."


def list_start_faults(installation: Installation) -> list[str]:
    """Return what is wrong with the store's own files, so that its next start would fail."""
    faults = [f"{end_sentence(fault)} Correct .env, or the store can't start." for fault in installation.faults]
    if settings := installation.settings:
        try:
            _require_startable(settings)
        except StoreError as error:
            faults.append(end_sentence(error.message))
    return faults


def _require_startable(settings: Settings) -> None:
    settings.check_certificate()
    if settings.store_address:
        presence.require_no_other_https(settings)
        _require_root(settings)
    scheduled_backups.find_target(settings)
    member_state.find()


def _require_root(settings: Settings) -> None:
    former = machine_files.SHOP_ADDRESS.named(1).find()
    if former and former != settings.store_address and not shop_certificates.has_root(settings):
        raise DeploymentInvalid(
            f"STORE_ADDRESS is {settings.store_address}, but the tills know the shop as {former}. Put that back into "
            ".env. Only `make setup` can give the shop another address."
        )
    shop_certificates.read_root(settings)


def list_obstacles_to_start(settings: Settings, *, has_unit: bool) -> Iterator[str]:
    """Yield what else keeps a stopped store from starting."""
    membership = phases.find_membership()
    if retirement := membership.retirement if membership else member_state.describe_supersession():
        yield retirement
    try:
        if settings.store_address:
            ports.choose(settings, settings.http_host, gets_unit=has_unit)
        else:
            busy_ports.require_usable(settings)
    except StoreError as error:
        yield end_sentence(error.message)


def list_network_faults(settings: Settings) -> Iterator[str]:
    """Yield why the tills can't reach this machine at the shop's address."""
    address = settings.store_address
    if not address:
        if former := machine_files.SHOP_ADDRESS.named(1).find():
            yield f".env has lost the shop's address, {former}. Run `make setup` with the same name."
        return
    if is_loopback(address):
        return
    own = interfaces.list_addresses()
    if own == [interfaces.LOOPBACK]:
        yield "This machine is on no network. Check its cable or its Wi-Fi, and the router."
    elif host_names.is_foreign(address):
        yield (
            f"The tills look for the shop at {address}, but this machine now has {', '.join(own)}. In your router, "
            f"give {address} back to this machine."
        )
    elif is_loopback(settings.http_host):
        yield f"HTTP_HOST is {settings.http_host}, which no other device can reach. Run `make setup` again."


def list_port_faults(settings: Settings) -> Iterator[str]:
    """Yield a change of the shop's port that `setup` has not confirmed."""
    former = machine_files.SHOP_PORT.find()
    if settings.store_address and former and former != str(settings.http_port):
        yield (
            f"HTTP_PORT is {settings.http_port}, but the tills know the shop at port {former}. Put that back into "
            ".env, and run `make restart`. If all tills use the new port, run `make setup` instead."
        )


def list_certificate_faults(settings: Settings) -> Iterator[str]:
    """Yield why the tills refuse the certificate of a running store."""
    if settings.store_address and (fault := presence.find_certificate_fault(settings, phases.ANSWER_TIMEOUT_S)):
        yield (
            f"Devices may refuse the shop's certificate ({fault}). {SET_CLOCK} Otherwise run `make restart`, which "
            "renews the certificate."
        )


def list_clock_faults(settings: Settings) -> Iterator[str]:
    """Yield the signs of a clock that is behind. Only a running store raises the alarm."""
    now = clocks.system_time()
    record = machine_files.CLOCK.inside(machine_files.SHOP.named(1).path).find()
    is_behind = now.year < shop_certificates.EARLIEST_YEAR
    is_behind |= record is not None and record.written_s - now.timestamp() > clock_monitor.HARMLESS_S
    with suppress(StoreError):
        is_behind |= shop_certificates.is_clock_behind(shop_certificates.read_root(settings))
    if is_behind and not alarms.is_open("CLOCK_DOUBTFUL"):
        shown = f"{now.astimezone():%Y-%m-%d %H:%M}"
        yield f"This machine's clock says {shown}, but the shop has seen a later time. {SET_CLOCK}"


def measure_room(settings: Settings) -> disks.Room:
    """Return the room on the disk of the shop's data."""
    home = machine_files.HOME.path
    folder = home if home.exists() else machine_files.STORE_FOLDER.path
    return disks.measure(settings.disk_alarm_path or str(folder.resolve()), settings.disk_alarm_mb)


def list_disk_faults(settings: Settings) -> Iterator[str]:
    """Yield what is wrong with the disk now. A full or read-only disk may have taken no alarm."""
    warning = measure_room(settings).warning
    if warning and not (alarms.is_open("DISK_FULL") or alarms.is_open("DISK_NEARLY_FULL")):
        yield end_sentence(warning)
    with suppress(OSError):
        if os.statvfs(machine_files.HOME.path).f_flag & os.ST_RDONLY:
            yield "The disk of the shop's data takes no writes. Restart the machine, and have that disk checked."


def list_alarms(settings: Settings, *, is_running: bool) -> Iterator[str]:
    """Yield the open alarms. Those of the shop's other machines are known only while the store runs."""
    machines = machine_states.find(settings) if is_running else None
    details = dict(machines.alarms) if machines else {}
    details |= {alarm.code: alarm.detail for alarm in alarms.list_open(settings)}
    for code in alarms.list_codes():
        if code in details:
            detail = " ".join(details[code].split())
            yield f"{alarms.Alarm(code).message} ({': '.join(filter(None, (code, detail)))})"


def end_sentence(text: str) -> str:
    """Return a message with a full stop."""
    return text if text.endswith(".") else f"{text}."
