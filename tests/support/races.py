"""Races with a fixed outcome: a colleague acts between two steps of a request."""

import pytest


@pytest.fixture
def before(monkeypatch):
    """Run an act just before the next call of a function."""

    def plant(owner, name, act):
        original = getattr(owner, name)

        def interrupted(*args, **options):
            monkeypatch.setattr(owner, name, original)
            act()
            return original(*args, **options)

        monkeypatch.setattr(owner, name, interrupted)

    return plant
