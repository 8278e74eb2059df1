"""A rolling deployment under load: versions N and N+1 of the service run side by side, and no request may fail.

N+1 is this source with one more column and one more table. It is deployed as the how-to says: sync the schema with its
Models, replace one server, back-fill by a migration, replace the other server. As behind a load balancer, a server
is taken out of rotation before it stops. A stopping server closes its idle connections, so a request that is sent on
one at that moment would get no response.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any, Self
from uuid import UUID, uuid4

import orjson
from cassandra.concurrent import execute_concurrent_with_args

from benchmarks.concurrent_syncs import DrillError
from benchmarks.histories.clients import HttpServer, NoAnswerError, Reply
from benchmarks.loads import create_plentiful_shop
from benchmarks.server_processes import CLI, ServerProcess
from benchmarks.thresholds import quantile
from store_manager.database.connections import open_database
from store_manager.hosting.node import processes
from store_manager.settings import to_environment

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from benchmarks.histories.shoppers import Shop
    from store_manager.settings import Settings

PACKAGE = Path(__file__).parent.parent / "store_manager"
HOST, PORTS = "127.0.0.1", (5163, 5164)

SHOPPERS = 4
REQUEST_INTERVAL_S = 0.1
"""The time between two requests of a shopper, if the first is answered by then."""

CLIENT_TIMEOUT_S = 15.0
READY_TIMEOUT_S = 90.0
SYNC_TIMEOUT_S = 600.0
POLL_S = 0.1

NEXT_COLUMN = '    created_at = shown(columns.DateTime(), "When it was created, UTC", nullable=False)\n'
NEW_COLUMN = '    net_weight_g = writable(columns.Integer(), "Weight in grams", example=85, minimum=0)\n'
NEW_TABLE = '''

class ProductSku(StoreModel):
    """The SKU of each product, by a part of it. Serves: the drill. One row a partition."""

    __table_name__ = "product_skus"

    product_id = columns.UUID(partition_key=True)
    sku = columns.Text()
'''
MIGRATION = '''"""Copy the SKUs of products."""

from store_manager.schema.moves import put


def migrate(step):
    step.confirm("both-forms-written", "every server that runs writes the new form")
    step.backfill("skus", table="products", columns=("sku", "WRITETIME(sku) AS written_at"), write=copy)


def copy(row):
    if row["sku"] is not None:
        return put("product_skus", {"product_id": row["product_id"], "sku": row["sku"]}, written_at=row["written_at"])
'''


class DeployedServer(ServerProcess):
    """A server that runs the source in a directory, which can be another version."""

    def __init__(self, number: int, settings: Settings, directory: Path, source: Path) -> None:
        super().__init__(number, settings, directory)
        self.source = source
        self.http = HttpServer(HOST, settings.http_port, timeout_s=CLIENT_TIMEOUT_S, connections=SHOPPERS)
        self._rotation = threading.Condition()
        self._is_in_rotation = False
        self._in_flight = 0

    def send(self, method: str, path: str, body: Any) -> Reply | None:
        """Return the response, or None if the server is out of rotation; raises NoAnswerError."""
        with self._rotation:
            if not self._is_in_rotation:
                return None
            self._in_flight += 1
        try:
            return self.http.send(method, path, body, {})
        finally:
            with self._rotation:
                self._in_flight -= 1
                self._rotation.notify()

    def start(self) -> None:
        """Start it, and return when it is ready; raises DrillError if it does not get ready."""
        self._starts += 1
        output = self._directory / f"server-{self.settings.http_port}.{self._starts}.log"
        variables = [f"{name}={value}" for name, value in to_environment(self.settings).items()]
        command = [str(shutil.which("env")), "-C", str(self.source), *variables]
        self._process = processes.spawn([*command, sys.executable, "-c", CLI, "serve"], output, os.getpid())
        deadline_s = time.monotonic() + READY_TIMEOUT_S
        while not self._is_ready():
            if time.monotonic() > deadline_s or not processes.is_alive(self._process):
                raise DrillError(f"Server {self.settings.http_port} is not ready: {output.read_text(encoding='utf-8')}")
            time.sleep(POLL_S)
        self._is_in_rotation = True

    def stop(self) -> None:
        """Take it out of rotation, wait for its responses, and return when it has ended."""
        with self._rotation:
            self._is_in_rotation = False
            self._rotation.wait_for(lambda: not self._in_flight)
        if self._process is not None:
            processes.terminate(self._process)
            if not processes.wait_until_ended(self._process, READY_TIMEOUT_S):
                raise DrillError(f"Server {self.settings.http_port} does not end")

    def _is_ready(self) -> bool:
        try:
            return self.http.send("GET", "/readyz", None, {}).status < 500  # noqa: PLR2004
        except NoAnswerError:
            return False


@dataclass
class SteadyLoad:
    """Shoppers that send requests at a steady pace until the context ends; it counts answers, and keeps latencies."""

    servers: Sequence[DeployedServer]
    shop: Shop
    answers: Counter[str] = field(default_factory=Counter)
    failures: list[str] = field(default_factory=list)
    latencies_s: list[float] = field(default_factory=list)
    _stopped: threading.Event = field(default_factory=threading.Event)
    _pool: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(SHOPPERS, "shopper"))

    def __enter__(self) -> Self:
        self._shoppers = [self._pool.submit(self._shop, number) for number in range(SHOPPERS)]
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._pool.shutdown()

    def raise_errors(self) -> None:
        """Raise the error of a shopper that has failed itself, if any."""
        for shopper in self._shoppers:
            shopper.result()

    def quantile_s(self, fraction: float) -> float:
        """Return the latency that this fraction of all requests did not exceed."""
        return round(quantile(self.latencies_s, fraction), 3)

    def _shop(self, number: int) -> None:
        random = Random(number)  # noqa: S311 - decides what is bought, keeps no secret
        due_s = time.monotonic() + random.uniform(0, REQUEST_INTERVAL_S)
        while not self._stopped.wait(max(0.0, due_s - time.monotonic())):
            due_s = max(due_s + REQUEST_INTERVAL_S, time.monotonic() - REQUEST_INTERVAL_S)
            self._send(random, *self._choose_request(random))

    def _choose_request(self, random: Random) -> tuple[str, str, Any]:
        product_id = random.choice(self.shop.product_ids)
        item = {"product_id": product_id, "quantity": 1}
        return random.choice(
            (
                ("GET", f"/products/{product_id}", None),
                ("GET", "/products?limit=5", None),
                ("GET", f"/stocks/{product_id}", None),
                ("PATCH", f"/products/{product_id}", {"price": f"{random.randint(1, 99)}.50"}),
                ("POST", f"/stocks/{product_id}/adjustments", {"delta": 3, "reason": "RECEIVED"}),
                ("POST", "/orders", {"user_id": self.shop.user_ids[0], "items": [item]}),
            )
        )

    def _send(self, random: Random, method: str, path: str, body: Any) -> None:
        started_s = time.monotonic()
        for server in random.sample(self.servers, len(self.servers)):
            try:
                reply = server.send(method, path, body)
            except NoAnswerError as error:
                self.failures.append(f"{method} {path}: {error.code}")
                return
            if reply is None:
                continue
            self.latencies_s.append(time.monotonic() - started_s)
            self.answers[f"{method} {reply.status}"] += 1
            if reply.status >= 500:  # noqa: PLR2004
                self.failures.append(f"{method} {path}: {reply.status} {orjson.dumps(reply.body).decode()}")
            return
        self.failures.append(f"{method} {path}: no server accepted it")


def roll_out(
    settings: Settings, directory: Path, *, rows: int, calm_s: float, log: Callable[[str], None]
) -> dict[str, Any]:
    """Deploy N+1 over N under load, and return the figures; raises DrillError if a request fails or a row is lost."""
    newer, migrations = _create_newer_source(directory), directory / "moves"
    migrations.mkdir(parents=True, exist_ok=True)
    durations_s: dict[str, float] = {}

    def run_step(name: str, step: Callable[[], object]) -> None:
        log(name)
        started_s = time.monotonic()
        step()
        durations_s[name] = round(time.monotonic() - started_s, 1)

    _sync(settings, PACKAGE.parent, migrations)
    _insert_products(settings, rows)
    log(f"{rows:,} products are there")
    (migrations / "0001_copy_skus.py").write_text(MIGRATION, encoding="utf-8")
    server_settings = [replace(settings, http_host=HOST, http_port=port, schema_behind="refuse") for port in PORTS]
    with ExitStack() as stack:
        servers = [
            DeployedServer(number, one, directory, PACKAGE.parent)
            for number, one in enumerate(server_settings, start=1)
        ]
        for server in servers:
            stack.callback(server.kill)
            server.start()
        with SteadyLoad(servers, create_plentiful_shop(servers[0].http)) as load:
            time.sleep(calm_s)
            run_step("what the Models add", lambda: _sync(settings, newer, directory / "none"))
            run_step("server 1 becomes N+1", lambda: _replace(servers[0], newer))
            time.sleep(calm_s)
            confirmation = ("--confirm", "both-forms-written")
            run_step("back-fill, N beside N+1", lambda: _sync(settings, newer, migrations, *confirmation))
            run_step("server 2 becomes N+1", lambda: _replace(servers[1], newer))
            time.sleep(calm_s)
        load.raise_errors()
    copied = _compare_copies(settings)
    if load.failures:
        raise DrillError(f"{len(load.failures)} of {load.answers.total()} requests failed: {load.failures[0]}")
    return {
        "drill": "rollout",
        "rows": rows,
        "copied": copied,
        "rows_a_second": round(copied / durations_s["back-fill, N beside N+1"]),
        "requests": load.answers.total(),
        "failed": len(load.failures),
        "p50_s": load.quantile_s(0.5),
        "p99_s": load.quantile_s(0.99),
        "worst_s": load.quantile_s(1.0),
        **{f"{name}, s": seconds for name, seconds in durations_s.items()},
    }


def _create_newer_source(directory: Path) -> Path:
    """Write the source of version N+1, and return its directory."""
    target = directory / "newer"
    shutil.copytree(PACKAGE, target / "store_manager", ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copytree(PACKAGE.parent / "migrations", target / "migrations")
    products, models = (target / "store_manager" / "models" / name for name in ("products.py", "__init__.py"))
    _edit(products, NEXT_COLUMN, NEW_COLUMN + NEXT_COLUMN)
    products.write_text(products.read_text(encoding="utf-8") + NEW_TABLE, encoding="utf-8")
    _edit(models, "\nMODELS: ", "\nfrom store_manager.models.products import ProductSku\n\nMODELS: ")
    _edit(models, ')\n"""Every Model', '    ProductSku,\n)\n"""Every Model')
    (directory / "none").mkdir(exist_ok=True)
    return target


def _edit(path: Path, old: str, new: str) -> None:
    text = path.read_text(encoding="utf-8")
    if text.count(old) != 1:
        raise DrillError(f"{path.name} does not have this text once, which the drill changes: {old}")
    path.write_text(text.replace(old, new), encoding="utf-8")


def _sync(settings: Settings, source: Path, migrations: Path, *options: str) -> dict[str, Any]:
    """Run `store-manager schema sync` of a source as an operator would, and return its report."""
    done = subprocess.run(  # noqa: S603 - our own command
        [sys.executable, "-c", CLI, "schema", "sync", "--json", "--migrations", str(migrations), *options],
        cwd=source,
        env={**os.environ, **to_environment(settings)},
        capture_output=True,
        check=False,
        timeout=SYNC_TIMEOUT_S,
    )
    if done.returncode:
        raise DrillError(f"schema sync failed: {done.stderr.decode()}")
    report: dict[str, Any] = json.loads(done.stdout)
    return report


def _replace(server: DeployedServer, source: Path) -> None:
    server.stop()
    server.source = source
    server.start()


def _insert_products(settings: Settings, rows: int) -> None:
    """Insert products directly, because the API would take too long; they are in no listing."""
    database = open_database(settings)
    try:
        prepared = database.raw.prepare(
            f"INSERT INTO {settings.cassandra_keyspace}.products "  # noqa: S608
            "(product_id, sku, name, price, currency, created_at, updated_at, state, version, change_id) "
            "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
        )
        now, price = datetime.now(UTC), Decimal("2.50")
        values = (
            (uuid4(), f"SEED-{number}", f"Seeded {number}", price, "CAD", now, now, "ACTIVE", 1, uuid4())
            for number in range(rows)
        )
        for succeeded, error in execute_concurrent_with_args(
            database.raw, prepared, values, concurrency=64, raise_on_first_error=False, results_generator=True
        ):
            if not succeeded:
                raise DrillError(f"A product could not be inserted: {error}")
    finally:
        database.close()


def _compare_copies(settings: Settings) -> int:
    """Return how many rows were copied; raises DrillError unless each product has its copy."""
    database = open_database(settings)
    try:
        products, copies = (_read_skus(database.raw, settings, table) for table in ("products", "product_skus"))
    finally:
        database.close()
    if products != copies:
        differing = len(products.items() ^ copies.items())
        raise DrillError(f"{differing} rows differ between {len(products)} products and {len(copies)} copies")
    return len(copies)


def _read_skus(raw: Any, settings: Settings, table: str) -> dict[UUID, str]:
    rows = raw.execute(f"SELECT product_id, sku FROM {settings.cassandra_keyspace}.{table}")  # noqa: S608
    return {row["product_id"]: row["sku"] for row in rows}
