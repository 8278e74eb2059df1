"""The garbage collector's settings."""

from __future__ import annotations

import gc

import pytest

from store_manager.hosting.server import memory


@pytest.mark.slow
def test_existing_objects_are_excluded_from_later_collections() -> None:
    gc.unfreeze()  # the test run has frozen its own objects
    before, thresholds = gc.get_freeze_count(), gc.get_threshold()
    try:
        memory.tune_garbage_collector()
        assert gc.get_freeze_count() > before + 10_000
    finally:
        gc.unfreeze()
        gc.set_threshold(*thresholds)
