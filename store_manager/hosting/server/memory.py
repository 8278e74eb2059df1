"""Settings of the garbage collector and of the C library's allocator, for the processes of the service."""

from __future__ import annotations

import ctypes
import gc
from contextlib import suppress

NEW_OBJECTS = 10_000
"""How many new objects there are before the collector looks for cycles among them.

By default they are 700, which a list of 100 products has: 5 % of its time went into looking, and nothing was found.
"""

LARGE_BLOCK_BYTES = 256 * 1024
_M_MMAP_THRESHOLD = -3


def tune_garbage_collector() -> None:
    """Collect garbage rarely, and never among the objects that exist now; call it once, when a process is set up.

    Modules, classes and Swagger documents live as long as the process. Measured: a full collection that includes them
    stops every thread for 20 to 30 ms, once a second under load, which the slowest sales had to wait for.
    """
    gc.collect()
    gc.freeze()
    gc.set_threshold(NEW_OBJECTS)


def return_large_blocks() -> None:
    """From now on, give each large block back to the system when it is freed. It has no effect outside glibc.

    By default, glibc keeps blocks up to the largest size that was freed, such as a segment of the commit log.
    """
    with suppress(AttributeError):
        ctypes.CDLL(None).mallopt(_M_MMAP_THRESHOLD, LARGE_BLOCK_BYTES)


def return_free_memory() -> None:
    """Give the system back what this process has freed. Outside glibc, it only collects garbage."""
    gc.collect()
    with suppress(AttributeError):
        ctypes.CDLL(None).malloc_trim(0)
