"""Fixtures for tests without a database: the application on a mock of it, and a clock."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING
from unittest.mock import create_autospec, patch

import pytest

from store_manager.app import create_app
from store_manager.dao import caches
from store_manager.database.connections import Database
from store_manager.settings import Settings
from tests.support import shipped
from tests.support.plugins.folders import WITHOUT_DATABASE, folder_of

if TYPE_CHECKING:
    from flask import Flask
    from flask.testing import FlaskClient


@pytest.fixture(scope="module", autouse=True)
def _no_cache_of_another_file(request: pytest.FixtureRequest) -> None:
    if folder_of(request.node) in WITHOUT_DATABASE:
        caches.forget()


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """A clock that only a test moves on: its first element is what `time.monotonic` returns."""
    now = [100.0]
    monkeypatch.setattr(time, "monotonic", lambda: now[0])
    return now


@pytest.fixture(scope="session")
def store_app() -> Flask:
    """The application on a database that is never asked, with the endpoints of the project itself."""
    with patch("store_manager.app.NAMESPACES", shipped.NAMESPACES):
        return create_app(Settings(), create_autospec(Database, instance=True, raw=None, keyspace="store"))


@pytest.fixture
def client(store_app: Flask) -> FlaskClient:
    """A caller of that application."""
    return store_app.test_client()
