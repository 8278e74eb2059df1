"""The warnings of `store-manager setup` about a machine that would serve its shop badly."""

from __future__ import annotations

import os
import statistics
import tempfile
import time
from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import clock_monitor

if TYPE_CHECKING:
    from pathlib import Path

FLUSHES_PER_SALE = 4 * 4 + 6
"""The simplest sale has four conditional writes, which wait for four flushes each, and six plain writes."""

MAX_SALE_S = 0.5
MAX_FLUSHES, MAX_MEASURING_S = 15, 1.0
BLOCK_BYTES = 4096


def warn() -> None:
    """Print a warning for a missing time service, and for a slow disk."""
    if not clock_monitor.has_time_service():
        click.echo(
            "Warning: no time service was found, so the clock and the times of sales will drift. Run "
            "`sudo apt-get install systemd-timesyncd`, then `sudo timedatectl set-ntp true`.",
            err=True,
        )
    if not local_nodes.are_used():
        return
    home = machine_files.HOME.path.absolute()
    flush_s = measure_flush_s(next(filter(os.path.isdir, (home, *home.parents))))
    sale_s = flush_s * FLUSHES_PER_SALE
    if sale_s > MAX_SALE_S:
        click.echo(
            f"Warning: the disk of {home} needs {flush_s * 1000:.0f} ms to make a write safe, so each sale would wait "
            f"{sale_s:.1f} s. Put the store on an SSD. If the disk is only busy now, run the setup again later.",
            err=True,
        )


def measure_flush_s(folder: Path) -> float:
    """Return how long the disk of a folder usually takes to flush a small write, or 0 if it can't be written."""
    durations_s: list[float] = []
    try:
        with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
            while len(durations_s) < MAX_FLUSHES and sum(durations_s) < MAX_MEASURING_S:
                file.write(os.urandom(BLOCK_BYTES))
                began_s = time.perf_counter()
                os.fdatasync(file)
                durations_s.append(time.perf_counter() - began_s)
    except OSError:  # the step that writes there names the cause
        return 0.0
    return statistics.median(durations_s)
