"""Sells by HTTP: buyers place orders of one unit over persistent connections, at one server or several in turn."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from dataclasses import replace
from http import HTTPStatus
from itertools import count
from typing import TYPE_CHECKING, Any

from benchmarks.direct_sales import Measurement, buy_repeatedly
from benchmarks.histories.clients import HttpServer, NoAnswerError, get_until_answered
from benchmarks.server_processes import ServerProcess
from benchmarks.strategy_servers import COUNTS_PATH, PROGRAM

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from pathlib import Path
    from uuid import UUID

    from store_manager.settings import Settings

HOST, PORTS = "127.0.0.1", (5151, 5152, 5153, 5154)
CLIENT_TIMEOUT_S = 40.0
READY_TIMEOUT_S = 60.0
WARM_UP_S = 1.0


@contextmanager
def start_servers(
    settings: Settings, strategy: str, number: int, buyers: int, directory: Path
) -> Iterator[list[HttpServer]]:
    """Start servers that use one of the strategies, with a connection for each buyer; end them afterwards."""
    directory.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        servers = []
        for position, port in enumerate(PORTS[:number], start=1):
            server_settings = replace(settings, http_host=HOST, http_port=port, log_level="ERROR")
            server = ServerProcess(position, server_settings, directory, (PROGRAM, strategy))
            stack.callback(server.kill)
            server.start()
            servers.append(HttpServer(HOST, port, timeout_s=CLIENT_TIMEOUT_S, connections=buyers))
        for http_server in servers:
            get_until_answered(http_server, "/readyz", timeout_s=READY_TIMEOUT_S)
        yield servers


def place_orders(
    servers: Sequence[HttpServer], product_id: UUID, user_id: UUID, buyers: int, seconds: float
) -> Measurement:
    """Let each buyer place orders of one unit, one after the other."""
    body = {"user_id": str(user_id), "items": [{"product_id": str(product_id), "quantity": 1}]}
    numbers = count()

    def buy() -> None:
        reply = servers[next(numbers) % len(servers)].send("POST", "/orders", body, {})
        if reply.status != HTTPStatus.CREATED:
            raise NoAnswerError(reply.body["code"], was_sent=True)

    buy_repeatedly(min(WARM_UP_S, seconds), len(servers), buy)
    _reset_counters(servers)
    latencies_s, failed = buy_repeatedly(seconds, buyers, buy)
    counts = _reset_counters(servers)
    return Measurement(
        latencies_s,
        failed,
        conditional=sum(one["conditional"] for one in counts),
        stock=sum(one["stock"] for one in counts),
    )


def _reset_counters(servers: Sequence[HttpServer]) -> list[dict[str, Any]]:
    return [server.send("GET", COUNTS_PATH, None, {}).body for server in servers]
