"""Races with a fixed outcome: a colleague acts between two steps of a request."""

import pytest


@pytest.fixture
def before(monkeypatch):
    """Run an act just before the next call of a function. The test fails if that call never comes."""
    waiting = []

    def plant(owner, name, act):
        original = getattr(owner, name)

        def interrupted(*args, **options):
            monkeypatch.setattr(owner, name, original)
            waiting.remove(name)
            act()
            return original(*args, **options)

        waiting.append(name)
        monkeypatch.setattr(owner, name, interrupted)

    yield plant
    assert not waiting


def follow_once(monkeypatch, module, name, meanwhile):
    """Let something happen after the next call of a function, before its caller goes on; it gets the arguments."""
    function = getattr(module, name)

    def call(*arguments):
        monkeypatch.setattr(module, name, function)
        result = function(*arguments)
        meanwhile(*arguments)
        return result

    monkeypatch.setattr(module, name, call)
