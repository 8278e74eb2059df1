"""The settings with which this process works on its store, for rules that are far from any request or command."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from store_manager.settings import Settings

_settings: list[Settings] = []


def adopt(settings: Settings) -> None:
    """Work with these settings from now on."""
    _settings[:] = [settings]


def get() -> Settings:
    """Return the settings. A process has them once it has connected to the database."""
    return _settings[0]
