"""Ports that other processes have."""

from __future__ import annotations

import os
import socket

import pytest

from store_manager.errors import NodeError
from store_manager.hosting.node import resources
from store_manager.hosting.node.resources import is_port_taken, require_free_port
from tests.support.plugins.skips import needs_linux

ADDRESS = "127.0.0.1"


@needs_linux
def test_a_port_in_use_is_reported_with_its_address_and_process() -> None:
    with socket.create_server((ADDRESS, 0)) as server:
        port = server.getsockname()[1]
        with pytest.raises(NodeError, match=f"{ADDRESS}:{port} is in use by process {os.getpid()}: end it"):
            require_free_port(ADDRESS, port)


@needs_linux
def test_a_server_on_all_addresses_is_found_too() -> None:
    with (
        socket.create_server(("0.0.0.0", 0)) as server,
        pytest.raises(NodeError, match=f"process {os.getpid()}"),
    ):
        require_free_port(ADDRESS, server.getsockname()[1])


def test_the_port_of_an_ending_process_is_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.create_server((ADDRESS, 0)) as server:
        port = server.getsockname()[1]

        def find_nobody(*_: object) -> None:
            server.close()

        monkeypatch.setattr(resources, "find_listener", find_nobody)
        require_free_port(ADDRESS, port)
        assert not is_port_taken(ADDRESS, port)


def test_a_port_whose_holder_is_unknown_is_refused_after_a_while(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(resources, "find_listener", lambda *_: None)
    monkeypatch.setattr(resources, "PORT_RELEASE_TIMEOUT_S", 0)
    with (
        socket.create_server((ADDRESS, 0)) as server,
        pytest.raises(NodeError, match="in use by another process"),
    ):
        require_free_port(ADDRESS, server.getsockname()[1])


def test_a_port_is_free_again_once_its_server_is_gone() -> None:
    with socket.create_server((ADDRESS, 0)) as server:
        port = server.getsockname()[1]
        client = socket.create_connection((ADDRESS, port))
        server.accept()[0].close()
    client.close()
    assert not is_port_taken(ADDRESS, port)
    require_free_port(ADDRESS, port)


def test_an_address_of_another_machine_is_refused() -> None:
    with pytest.raises(NodeError, match=r"192\.0\.2\.1 is not an address of this machine"):
        is_port_taken("192.0.2.1", 9042)
