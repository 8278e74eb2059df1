"""Settings of the garbage collector for the processes of the service."""

from __future__ import annotations

import gc

NEW_OBJECTS = 10_000
"""How many new objects there are before the collector looks for cycles among them.

By default they are 700, which a list of 100 products has: 5 % of its time went into looking, and nothing was found.
"""


def tune_garbage_collector() -> None:
    """Collect garbage rarely, and never among the objects that exist now; call it once, when a process is set up.

    Modules, classes and Swagger documents live as long as the process. Measured: a full collection that includes them
    stops every thread for 20 to 30 ms, once a second under load, which the slowest sales had to wait for.
    """
    gc.collect()
    gc.freeze()
    gc.set_threshold(NEW_OBJECTS)
