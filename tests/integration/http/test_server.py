"""The service as a process: how it starts, how it ends, and what it does while the database is away."""

from __future__ import annotations

import http.client
import json
import os
import resource
import signal
import socket
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import psutil
import pytest

from store_manager import readiness
from store_manager.schema.syncs import sync
from store_manager.services.access import callers, keys
from store_manager.settings import Settings, format_value
from tests.support.hosting.certificates import make_certificate
from tests.support.servers.tcp_relays import Relay
from tests.support.shop import shops
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.database.connections import Database

ROOT = Path(__file__).parents[3]
PATIENCE_S = 60.0
HOST, RELAY_HOST = "127.0.0.1", "127.0.8.101"


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return int(probe.getsockname()[1])


def get(port: int, path: str, timeout_s: float = PATIENCE_S, *, key: str = "") -> tuple[int, Any]:
    request = urllib.request.Request(f"http://{HOST}:{port}{path}", headers={"Authorization": f"Bearer {key}"})
    try:
        with urllib.request.urlopen(request, timeout=timeout_s) as response:
            return response.status, json.loads(response.read())
    except urllib.error.HTTPError as error:
        return error.code, json.loads(error.read())
    except OSError, http.client.HTTPException:
        return 0, None


def listens(port: int) -> bool:
    with suppress(OSError):
        socket.create_connection((HOST, port)).close()
        return True
    return False


def start(settings: Settings, module: str = "", **changes: Any) -> subprocess.Popen[bytes]:
    """Start the service as a user would, by its command and its environment."""
    values = {name: getattr(settings, name) for name in Settings.__dataclass_fields__ if "secret" not in name} | changes
    environment = {name.upper(): format_value(value) for name, value in values.items()}
    program = ["-m", module] if module else ["-c", "from store_manager.cli import main; main(['serve'])"]
    command = [sys.executable, *program]
    return subprocess.Popen(
        command, cwd=ROOT, env={**os.environ, **environment, "HTTP_HOST": HOST}, stderr=subprocess.PIPE
    )


@contextmanager
def service(settings: Settings, **changes: Any) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    """A service that runs, whatever its database does; gone afterwards."""
    port = free_port()
    process = start(settings, http_port=port, **changes)
    try:
        until(lambda: get(port, "/livez")[0] == 200 or process.poll() is not None)
        assert process.poll() is None, process.communicate()[1].decode()
        yield process, port
    finally:
        process.kill()
        process.communicate()


def end_during_a_request(
    process: subprocess.Popen[bytes], caller: socket.socket, ending: int, answers: Callable[[], object]
) -> None:
    """Tell a service to end while one of its threads waits for a caller's body: it still answers that request."""
    workers = children_of(process)
    head = f"POST /products HTTP/1.1\r\nHost: {HOST}\r\nContent-Type: application/json\r\nContent-Length: 2\r\n"
    caller.sendall(f"{head}Expect: 100-continue\r\n\r\n".encode())
    assert caller.recv(65536).startswith(b"HTTP/1.1 100 ")
    process.send_signal(ending)
    until(lambda: not answers())  # a worker that ends answers no new caller
    caller.sendall(b"[]")
    assert caller.recv(65536).startswith(b"HTTP/1.1 400 ")
    assert process.wait(PATIENCE_S) == 0
    until(lambda: not any(lives(pid) for pid in workers))


def children_of(process: subprocess.Popen[bytes]) -> list[int]:
    return [child.pid for child in psutil.Process(process.pid).children()]


def lives(pid: int) -> bool:
    with suppress(psutil.Error):
        return psutil.Process(pid).status() != psutil.STATUS_ZOMBIE
    return False


@pytest.fixture(scope="module")
def without_database() -> Settings:
    """Settings of a database that is never there."""
    return Settings(cassandra_hosts=("127.0.8.102",), cassandra_keyspace="nowhere")


def test_a_port_that_is_in_use_ends_the_start_with_one_sentence(without_database: Settings) -> None:
    with socket.create_server((HOST, 0)) as other:
        port = other.getsockname()[1]
        process = start(without_database, http_port=port)
        _, errors = process.communicate(timeout=PATIENCE_S)

    assert process.returncode == 1
    assert errors.decode().strip().splitlines() == [
        f"Error: Cannot listen at {HOST}:{port}: the port is in use; stop what uses it, or set HTTP_PORT to another one"
    ]


def test_a_setting_that_is_wrong_ends_the_start_with_one_sentence(without_database: Settings) -> None:
    process = start(without_database, http_threads="many")
    _, errors = process.communicate(timeout=PATIENCE_S)

    assert process.returncode == 1
    (sentence,) = errors.decode().strip().splitlines()
    assert "HTTP_THREADS" in sentence


@pytest.fixture(scope="module")
def lonely(without_database: Settings) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    """A service of two workers, whose database is never there."""
    with service(without_database, http_workers=2) as running:
        yield running


def workers_of(process: subprocess.Popen[bytes]) -> set[int]:
    return {pid for pid in children_of(process) if "spawn_main" in command_of(pid)}


def command_of(pid: int) -> str:
    with suppress(psutil.Error):
        return " ".join(psutil.Process(pid).cmdline())
    return ""


def test_without_a_database_the_service_lives_says_why_it_is_not_ready_and_answers_503(
    lonely: tuple[subprocess.Popen[bytes], int],
) -> None:
    _, port = lonely
    status, problem = get(port, "/products")
    assert (status, problem["code"]) == (503, "DATABASE_UNAVAILABLE")
    status, readiness = get(port, "/readyz")
    assert (status, readiness["status"]) == (503, "unavailable")
    assert "127.0.8.102" in readiness["reasons"][0]
    assert get(port, "/health")[0] == 503
    assert get(port, "/swagger.json")[0] == 200


def test_a_precondition_with_bytes_that_no_header_should_have_is_refused_not_lost(
    lonely: tuple[subprocess.Popen[bytes], int],
) -> None:
    _, port = lonely
    with socket.create_connection((HOST, port), PATIENCE_S) as caller:
        head = f"DELETE /products/0f8fad5b-d9cb-469f-a165-70867728950e HTTP/1.1\r\nHost: {HOST}\r\n"
        caller.sendall(head.encode() + b'Connection: close\r\nIf-Match: "\xc3\xa9"\r\n\r\n')
        answered = b"".join(iter(partial(caller.recv, 65536), b""))

    assert answered.startswith(b"HTTP/1.1 400 ")
    assert b'"param":"If-Match"' in answered


def test_clients_that_send_half_a_body_keep_nobody_out(lonely: tuple[subprocess.Popen[bytes], int]) -> None:
    _, port = lonely
    head = f"POST /products HTTP/1.1\r\nHost: {HOST}\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n"
    with ExitStack() as stack:
        for _ in range(2 * Settings().http_threads + 16):
            caller = stack.enter_context(socket.create_connection((HOST, port), PATIENCE_S))
            caller.sendall(head.encode() + b"{")
        assert [get(port, "/livez", timeout_s=10)[0] for _ in range(8)] == [200] * 8
        assert get(port, "/products", timeout_s=10)[0] == 503


def test_more_idle_connections_than_the_usual_limit_of_files_keep_nobody_out(without_database):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    with ExitStack() as stack:
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        resource.setrlimit(resource.RLIMIT_NOFILE, (1024, limits[1]))
        _, port = stack.enter_context(service(without_database, http_workers=1))
        resource.setrlimit(resource.RLIMIT_NOFILE, (2048, limits[1]))
        for _ in range(1100):
            stack.enter_context(socket.create_connection((HOST, port)))
        assert get(port, "/livez")[0] == 200


def test_several_workers_count_their_requests_together(lonely: tuple[subprocess.Popen[bytes], int]) -> None:
    _, port = lonely
    for _ in range(40):
        get(port, "/livez")
    with urllib.request.urlopen(f"http://{HOST}:{port}/metrics", timeout=PATIENCE_S) as response:
        text = response.read().decode()

    (line,) = [line for line in text.splitlines() if 'duration_seconds_count{method="GET",route="/livez"' in line]
    assert float(line.split()[-1]) >= 40


@pytest.fixture(scope="module")
def relay(settings: Settings) -> Relay:
    """The way of the distant service to the database, which is closed between the tests."""
    return Relay(RELAY_HOST, (settings.cassandra_hosts[0], settings.cassandra_port))


@pytest.fixture(scope="module")
def distant(settings: Settings, database: Database) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    """A service of two workers that has to refuse an older schema, and that starts while its database is away."""
    assert database.session is not None  # the keyspace has its tables
    far = replace(settings, cassandra_hosts=(RELAY_HOST,), http_workers=2)
    with service(far, schema_behind="refuse", log_level="ERROR") as running:
        yield running


def statuses(port: int, key: str = "") -> set[int]:
    """What all workers answer; after a pause, because what tests wait for here takes seconds."""
    time.sleep(0.2)
    return {get(port, "/products", key=key)[0] for _ in range(8)}


def test_a_service_that_can_not_know_its_schema_comes_when_the_database_does_and_again_after_it_was_away(
    distant: tuple[subprocess.Popen[bytes], int], relay: Relay
) -> None:
    _, port = distant
    assert get(port, "/readyz")[0] == 503
    assert get(port, "/products")[0] == 503
    for _ in range(2):
        relay.open()
        until(lambda: statuses(port) == {200} and get(port, "/readyz")[0] == 200)
        relay.close()
        until(lambda: statuses(port) == {503} and get(port, "/readyz")[0] == 503)
        assert get(port, "/products")[1]["code"] == "DATABASE_UNAVAILABLE"


def test_keys_reach_every_worker_and_let_callers_in_while_the_database_is_away(
    distant: tuple[subprocess.Popen[bytes], int], relay: Relay
) -> None:
    _, port = distant
    relay.open()
    try:
        until(lambda: statuses(port) == {200})
        owner = keys.create("owner", "owner")
        callers.await_servers()  # as `keys create` does
        assert statuses(port) == {401}
        clerk = keys.create("clerk", "clerk")
        assert statuses(port, clerk.secret) == {200}, "no worker has to wait until it reads the keys again"
        keys.revoke(clerk.key)
        until(lambda: statuses(port, clerk.secret) == {401})
        relay.close()
        until(lambda: statuses(port, owner.secret) == {503})
        assert (statuses(port), statuses(port, clerk.secret)) == ({401}, {401})
        assert get(port, "/health", key=owner.secret)[1]["status"] == "unavailable"
    finally:
        relay.close()
        for key in keys.list_all():
            keys.remove(key)


def test_a_worker_that_is_killed_is_replaced_however_soon(distant: tuple[subprocess.Popen[bytes], int]) -> None:
    process, port = distant
    before = workers_of(process)
    for _ in range(2):  # the second time right after its start
        killed = max(workers_of(process))
        os.kill(killed, signal.SIGKILL)
        until(lambda killed=killed: killed not in workers_of(process) and len(workers_of(process)) == len(before) == 2)
    until(lambda: get(port, "/livez")[0] == 200)


def test_when_the_main_process_is_killed_its_workers_end_too(distant: tuple[subprocess.Popen[bytes], int]) -> None:
    process, port = distant
    workers = children_of(process)
    assert len(workers) >= 2
    process.kill()
    process.wait()
    until(lambda: not any(lives(pid) for pid in workers))
    assert get(port, "/livez")[0] == 0


@pytest.mark.usefixtures("database")
def test_a_service_with_another_currency_than_that_of_the_prices_ends_with_one_sentence(settings: Settings) -> None:
    shops.new_product()
    refused = start(settings, http_port=free_port(), store_currency="JPY", log_level="ERROR")
    error = refused.communicate(timeout=PATIENCE_S)[1].decode()

    assert refused.returncode == 1
    assert error.splitlines()[-1] == (
        "Error: STORE_CURRENCY is JPY, but the prices of this store are in CAD: set it to CAD, or start a new store "
        "with another CASSANDRA_KEYSPACE"
    )


@pytest.mark.usefixtures("database")
def test_a_service_that_other_machines_reach_does_not_start_before_there_is_a_key(settings: Settings) -> None:
    process = start(settings, http_port=free_port(), http_trusted_proxies=("127.0.0.1/32",))
    _, errors = process.communicate(timeout=PATIENCE_S)

    assert process.returncode == 1
    assert errors.decode().strip().splitlines()[-1].endswith("with `store-manager keys create NAME --role owner`")


@pytest.fixture(scope="module")
def behind(settings: Settings, database: Database) -> Iterator[Settings]:
    """Settings of the keyspace whose schema is older than the Models now: it lacks a column."""
    table = f"{settings.cassandra_keyspace}.users"
    database.raw.execute(f"ALTER TABLE {table} DROP phone")
    yield settings
    database.raw.execute(f"ALTER TABLE {table} ADD IF NOT EXISTS phone text")


def test_a_service_that_shall_not_start_with_a_schema_that_is_behind_ends_with_one_sentence(behind: Settings) -> None:
    refused = start(behind, http_port=free_port(), schema_behind="refuse", log_level="ERROR")
    error = refused.communicate(timeout=PATIENCE_S)[1].decode()
    assert refused.returncode == 1
    # Before it stands what the driver logs.
    assert error.splitlines()[-1] == (
        "Error: The keyspace lacks a table or column that the store uses: run `store-manager schema sync`"
    )


@pytest.fixture(scope="module")
def patient(behind: Settings) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    """A service that waits for a sync."""
    with service(behind) as running:
        yield running


def test_a_service_whose_schema_is_behind_says_so_until_a_sync_has_been(
    patient: tuple[subprocess.Popen[bytes], int], behind: Settings, database: Database
) -> None:
    _, port = patient
    status, body = until(lambda: answer if "schema sync" in str(answer := get(port, "/readyz")) else None)
    assert (status, body["status"]) == (503, "unavailable")
    sync(database, behind)
    until(lambda: get(port, "/readyz")[0] == 200)
    table = f"{behind.cassandra_keyspace}.users"
    database.raw.execute(f"ALTER TABLE {table} DROP phone")  # now under the running service
    status, body = until(lambda: answer if "users.phone" in str(answer := get(port, "/readyz")) else None)
    assert (status, body["writes"]) == (503, "none")
    database.raw.execute(f"ALTER TABLE {table} ADD phone text")
    until(lambda: get(port, "/readyz")[0] == get(port, "/users?email=a@example.ca")[0] == 200)


@pytest.mark.parametrize(("running", "ending"), [("lonely", signal.SIGTERM), ("patient", signal.SIGINT)])
def test_a_service_that_is_told_to_end_finishes_what_is_under_way(
    request: pytest.FixtureRequest, running: str, ending: int
) -> None:
    process, port = request.getfixturevalue(running)
    with socket.create_connection((HOST, port), PATIENCE_S) as caller:
        end_during_a_request(process, caller, ending, lambda: get(port, "/livez", timeout_s=1)[0])


def test_a_burst_of_signals_to_all_its_processes_ends_a_service_without_losing_a_request(without_database):
    with service(without_database) as (process, port), socket.create_connection((HOST, port), PATIENCE_S) as caller:
        everybody = [process.pid, *workers_of(process)]

        def answers_after_a_burst():
            for _ in range(20):
                for pid in everybody:
                    os.kill(pid, signal.SIGTERM)
                time.sleep(0.001)  # signals that wait together count as one
            return get(port, "/livez", timeout_s=1)[0]

        end_during_a_request(process, caller, signal.SIGTERM, answers_after_a_burst)


@pytest.mark.usefixtures("database")
def test_with_a_certificate_the_service_speaks_https_and_nothing_else_until_its_terminal_closes(
    settings: Settings, tmp_path: Path
) -> None:
    make_certificate(tmp_path, "api", HOST)
    certificate, key = str(tmp_path / "api.crt"), str(tmp_path / "api.key")
    port = free_port()
    # It starts though it shall refuse a schema that is behind, because this one is as declared.
    process = start(settings, http_port=port, http_tls_cert=certificate, http_tls_key=key, schema_behind="refuse")
    own = replace(settings, http_host=HOST, http_port=port, http_tls_cert=certificate, http_tls_key=key)
    trusting = ssl.create_default_context(cafile=certificate)
    try:
        until(lambda: listens(port) or process.poll() is not None)  # asked over TLS so often, it would take longer
        until(lambda: readiness.is_ready(own) or process.poll() is not None)
        assert process.poll() is None, process.stderr.read().decode()
        with urllib.request.urlopen(f"https://{HOST}:{port}/health", context=trusting) as response:
            assert json.loads(response.read())["nodes"]
        with pytest.raises(urllib.error.URLError, match="CERTIFICATE_VERIFY_FAILED"):
            urllib.request.urlopen(f"https://{HOST}:{port}/health")
        assert get(port, "/livez") == (0, None), "answered without a certificate"
        assert not readiness.is_ready(replace(own, http_tls_cert="", http_tls_key=""))
        with trusting.wrap_socket(socket.create_connection((HOST, port)), server_hostname=HOST) as caller:
            end_during_a_request(process, caller, signal.SIGHUP, lambda: readiness.is_ready(own))
    finally:
        process.kill()
        told = process.communicate()[1].decode()
    assert f"https://{HOST}:{port}/" in told
    assert '"survives":"' in told


@pytest.mark.usefixtures("database")
def test_a_chunked_file_is_read_only_if_its_last_chunk_arrives(settings):
    def upload(port, *, is_cut):
        with closing(http.client.HTTPConnection(HOST, port, timeout=PATIENCE_S)) as caller:
            caller.request("POST", "/spreadsheets", headers={"Transfer-Encoding": "chunked"})
            caller.send(b"17\r\nsku,name,price\nTV,TV,12\r\n")
            if is_cut:
                caller.sock.shutdown(socket.SHUT_WR)
            else:
                caller.send(b"5\r\n99.00\r\n0\r\n\r\n")
            response = caller.getresponse()
            return response.status, b"1299" in response.read()

    with service(settings) as (_, port):
        until(lambda: get(port, "/readyz")[0] == 200)
        assert [upload(port, is_cut=True), upload(port, is_cut=False)] == [(408, False), (200, True)]


@pytest.mark.usefixtures("database")
def test_a_client_that_waits_for_a_slow_response_gets_it_and_a_silent_one_is_cut_off(settings):
    def ask(port, method, path, body=None, **headers):
        with closing(http.client.HTTPConnection(HOST, port, timeout=PATIENCE_S)) as caller:
            caller.request(method, path, body, headers)
            response = caller.getresponse()
            return response.status, response.read()

    with service(settings, module="tests.support.servers.slow_server") as (_, port):
        until(lambda: get(port, "/readyz")[0] == 200)
        assert b"1299" in ask(port, "POST", "/spreadsheets", b"sku,name,price\nTV,TV,1299")[1]
        assert ask(port, "GET", "/backup") == (200, b"backup")
        assert ask(port, "POST", "/spreadsheets", b"5\r\nsku,n\r\n", **{"Transfer-Encoding": "chunked"})[0] == 408
