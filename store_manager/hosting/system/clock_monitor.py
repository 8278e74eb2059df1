"""Watches the machine's clock while `run` lasts, keeps its record on disk, and reports a suspected clock error."""

from __future__ import annotations

import os
import subprocess
import threading
import time
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import shop_certificates
from store_manager.services.system import alarms
from store_manager.utils import clock_records, signals
from store_manager.utils.clock_records import ClockRecord, read_clocks

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings

POLL_S, SAVE_EVERY_S = 0.5, 10
HARMLESS_S = 20
"""A running store bears a clock that goes back this far: its sums, its feed and its backups have wider margins."""

BOOT_S, NETWORK_TIME_TIMEOUT_S = 300, 45


def _ask_systemd(name: str) -> bool:
    with suppress(OSError, subprocess.SubprocessError):
        command = ["timedatectl", "show", "--value", f"--property={name}"]
        return subprocess.run(command, capture_output=True, timeout=5, check=True).stdout.strip() == b"yes"  # noqa: S603
    return False


def has_time_service() -> bool:
    """Tell whether a service sets this machine's clock. systemd knows some only by their effect."""
    return _ask_systemd("NTP") or _ask_systemd("NTPSynchronized")


def await_network_time() -> None:
    """Give a machine that has just booted some time to set its clock. A shop must also start without a network."""
    deadline_s = time.monotonic() + NETWORK_TIME_TIMEOUT_S
    if read_clocks()[1] < BOOT_S and _ask_systemd("NTP"):
        while not _ask_systemd("NTPSynchronized") and time.monotonic() < deadline_s:
            time.sleep(POLL_S)


class Watch:
    """While it `is_armed`, it stops the store if the clock goes back. `peak_s` is the latest time that it has seen."""

    def __init__(self, settings: Settings, file: machine_files.PrivateFile[ClockRecord]) -> None:
        self._settings = settings
        self._file = file
        self._lock = threading.RLock()
        saved = file.find()
        self.is_new, self.is_armed, self.has_stopped_store, self.peak_s = saved is None, False, False, 0.0
        self.record = saved or ClockRecord(*read_clocks())

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Read the clock twice a second, until the block ends."""
        with self.changing() as record:
            record.observe(*read_clocks(), was_off=True)
        self._judge()
        stopping = threading.Event()
        thread = threading.Thread(target=self._watch, args=(stopping,), name="clock", daemon=True)
        thread.start()
        os.environ[clock_records.VARIABLE] = str(self._file.path)
        try:
            yield
        finally:
            del os.environ[clock_records.VARIABLE]
            stopping.set()
            thread.join()
            with self.changing():
                self.measure_lag_s()

    @contextmanager
    def changing(self) -> Iterator[ClockRecord]:
        """Yield the record, then save it if the shop exists. A full disk has its own alarm."""
        with self._lock:
            yield self.record
            if self._file.path.parent.exists() and not self.is_new:
                with suppress(DeploymentInvalid):
                    private_files.write(self._file, self.record)

    def measure_lag_s(self) -> float:
        """Read the clock, and return how far it is behind the latest write."""
        with self._lock:
            self.record.observe(*read_clocks())
            self.peak_s = max(self.peak_s, self.record.seen_s)
            return self.record.written_s - self.record.seen_s

    def _watch(self, stopping: threading.Event) -> None:
        saved_s = self.record.seen_s
        while not stopping.wait(POLL_S):
            if self.measure_lag_s() > HARMLESS_S and self.is_armed:
                self.is_armed, self.has_stopped_store = False, True
                signals.interrupt_self()
            if abs(self.record.seen_s - saved_s) > SAVE_EVERY_S:
                saved_s = self.record.seen_s
                self._judge()

    def _judge(self) -> None:
        is_confirmed = bool(self.record.doubted_s) and _ask_systemd("NTPSynchronized")
        with self.changing() as record:
            was_only_off = record.doubted_s > 0 and any(was_off for *_, was_off in record.leaps[-1:])
            if is_confirmed and (was_only_off or -clock_records.LONG_PAUSE_S <= record.doubted_s < 0):
                record.doubted_s = record.doubt_left_s = 0
        is_unset = clocks.system_time().year < shop_certificates.EARLIEST_YEAR
        if is_unset or (record.doubted_s and not (was_only_off or is_confirmed)):
            alarms.begin(self._settings, "CLOCK_DOUBTFUL", f"The clock says {clocks.system_time():%Y-%m-%d} (UTC).")
        else:
            alarms.end(self._settings, "CLOCK_DOUBTFUL")
