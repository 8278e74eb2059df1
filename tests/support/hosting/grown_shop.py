"""A shop of `setup` that grows to three machines, each a folder in which `store-manager` is typed."""

import json
import os
import re
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from random import Random

import orjson
import psutil
import urllib3

from benchmarks.histories.checks import check
from benchmarks.histories.clients import Client, NoAnswerError, parse_reply, send_until_answered
from benchmarks.histories.final_states import read_final_state
from benchmarks.histories.histories import Journal, Outcome, read_history
from benchmarks.histories.shoppers import create_shop
from tests.support.hosting.cluster_commands import ROOT, SCRIPT
from tests.support.hosting.locked_jars import fetch_jars_of
from tests.support.hosting.sheets import encrypt_for_sheet
from tests.support.waiting import eventually

NAME, PORT = f"shop-{os.getpid()}.local", 5400 + 2 * (os.getpid() % 100)
"""No other test has this name, which is announced on loopback."""

PATIENCE_S = 900
KEPT_VARIABLES = ("PATH", "HOME", "LANG", "TMPDIR")
SHORT_LIVED_JAVA = {"JDK_JAVA_OPTIONS": "-XX:TieredStopAtLevel=1"}
"""In its first minutes, a node would spend half of its processor time in the optimizing compiler."""


class Computer:
    """A machine at an address of loopback. `prefix` runs its commands elsewhere, such as in a namespace."""

    def __init__(self, folder, address, prefix=(), source=ROOT):
        self.folder, self.address, self.prefix, self.source = folder, address, list(prefix), source
        self.log, self.process = folder.with_suffix(".log"), None
        (folder / ".lab").mkdir(parents=True, exist_ok=True)
        if not (folder / ".lab" / "jars").exists():
            fetch_jars_of(ROOT)
            fetch_jars_of(source)
            (folder / ".lab" / "jars").symlink_to(ROOT / ".lab" / "jars")
        self.environment = {name: os.environ[name] for name in KEPT_VARIABLES if name in os.environ} | SHORT_LIVED_JAVA
        if not prefix:
            self.environment |= {"HTTP_HOST": address, "LAB_NETWORK": address.removesuffix(".1")}

    def command(self, *arguments):
        return [*self.prefix, sys.executable, "-c", SCRIPT, *map(str, arguments)]

    def _options(self, **environment):
        environment = self.environment | {"PYTHONPATH": str(self.source)} | environment
        return {"cwd": self.folder, "env": environment, "stdin": subprocess.DEVNULL, "stderr": subprocess.STDOUT}

    def type(self, *arguments, status=0, **environment):
        """Return what a command prints."""
        options = self._options(**environment)
        done = subprocess.run(self.command(*arguments), stdout=subprocess.PIPE, text=True, check=False, **options)
        assert done.returncode == status, done.stdout
        return done.stdout

    def start(self, *arguments):
        command = self.command(*(arguments or ("run", "--die-with-parent")))
        options = self._options() | {
            "start_new_session": True
        }  # so Linux gives each machine its share of the processors
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, **options)

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def kill(self):
        """End all its processes at once, as a power cut does."""
        if self.process and self.process.poll() is None:
            top = psutil.Process(self.process.pid)
            processes = [top, *top.children(recursive=True)]
            for process in processes:
                with suppress(psutil.NoSuchProcess):
                    process.kill()
            self.process.wait()

    @property
    def membership(self):
        return json.loads((self.folder / ".lab/machines/membership.json").read_text())

    @property
    def step(self):
        return self.membership["roster"]["step"]

    def read_node_log(self):
        with suppress(FileNotFoundError):
            return (self.folder / ".lab/store-1/node1/logs/system.log").read_text()
        return ""

    def list_files(self):
        return sorted(str(one.relative_to(self.folder)) for one in self.folder.rglob("*") if one.name != "jars")


class Server:
    """Sends requests to the address that `locate` returns, and notes those that fail."""

    def __init__(self, shop, locate):
        self._shop, self._locate, self._pools, self.failures = shop, locate, {}, []

    def send(self, method, path, body=None, headers=()):
        headers = {"Host": f"{NAME}:{PORT}", "Authorization": f"Bearer {self._shop.key}", **dict(headers)}
        if body is not None:
            body, headers = orjson.dumps(body), headers | {"Content-Type": "application/json"}
        try:
            response = self._connect().request(method, path, body=body, headers=headers)
        except (urllib3.exceptions.HTTPError, OSError) as error:
            self.failures.append(f"{time.strftime('%X')} {method} {path}: {type(error).__name__}")
            raise NoAnswerError(type(error).__name__, was_sent=True) from error
        if response.status >= 500:
            self.failures.append(f"{time.strftime('%X')} {method} {path}: {response.data[:300]}")
        return parse_reply(response.status, response.data, response.headers)

    def _connect(self):
        if (place := (self._locate(), self._shop.root.read_text())) not in self._pools:
            trust = {"server_hostname": NAME, "ca_cert_data": place[1]}
            timeout = urllib3.Timeout(connect=5, read=30)
            self._pools[place] = urllib3.HTTPSConnectionPool(place[0], PORT, timeout, 8, retries=False, **trust)
        return self._pools[place]


class Shop:
    """The owner's view. Its API clients call the machine `target`, which a test keeps at one that works."""

    def __init__(self, first):
        self.computers, self.target, self.key = [first], first, ""
        self.root = first.folder.with_name("root.crt")
        self.server = Server(self, lambda: self.target.address)

    def set_up(self, *arguments):
        first = self.computers[0]
        first.type("setup", "--yes", "--no-autostart", "--name", NAME, *arguments, HTTP_PORT=str(PORT))
        encrypt_for_sheet(first.folder)
        self.trust(first)
        first.start()
        self.await_store(first)

    def trust(self, computer):
        self.root.write_bytes((computer.folder / ".lab/certificates" / NAME / "root.crt").read_bytes())

    def create_key(self, computer, name="Books"):
        hosts = {}
        if "LAB_NETWORK" in computer.environment and not (computer.folder / ".lab/machines").exists():
            hosts = {"CASSANDRA_HOSTS": computer.address}
        self.key = re.search(r"smk_\S+", computer.type("keys", "create", name, "--role", "owner", **hosts))[0]
        self.wait(lambda: self.get(computer, "/health").get("version"), "the key works")

    def get(self, computer, path):
        """Return the body of any response, or nothing."""
        with suppress(NoAnswerError):
            return Server(self, lambda: computer.address).send("GET", path).body
        return {}

    def call(self, method, path, body=None):
        reply = send_until_answered(self.server, method, path, body, key=os.urandom(8).hex() if body else None)
        assert reply.status < 300, reply.body
        return reply.body

    def wait(self, condition, what):
        found = eventually(condition, PATIENCE_S)
        assert found, f"waited in vain until {what}"
        return found

    def await_step(self, step):
        self.wait(lambda: self.computers[0].step == step, f"the step {step}")

    def await_store(self, computer):
        def is_ready():
            assert computer.process.poll() is None, computer.log.read_text()[-3000:]
            return self.get(computer, "/readyz").get("writes") == "all"

        self.wait(is_ready, f"{computer.folder.name} sells")

    def summarize(self, computer):
        time.sleep(1.5)  # `/health` asks every node, and the machines share two cores
        machines = self.get(computer, "/health").get("machines") or {}
        return tuple(machines.get(name) for name in ("count", "up", "may_fail"))

    def list_alarms(self, computer):
        return [alarm["code"] for alarm in self.get(computer, "/health").get("alarms", ())]

    def await_protection(self, *computers):
        for computer in computers:
            self.wait(lambda one=computer: self.summarize(one) == (3, 3, 1), "any machine may fail")

    def invite(self, member, *arguments):
        return re.search(r'make setup ARGS="--join (\S+)"', member.type("machines", "invite", *arguments))[1]

    def join(self, computer, code):
        computer.type("setup", "--join", code, "--yes", "--no-autostart")
        if computer not in self.computers:
            self.computers.append(computer)
        computer.start()

    @contextmanager
    def selling(self, *servers):
        """Let a client for each server order, pay and hand over. Then hold their history against the store."""
        servers, is_closing = servers or (self.server, self.server), threading.Event()
        journal = Journal(path := self.root.with_name("history.jsonl"))
        goods = create_shop(self.server, os.urandom(4).hex(), products=3, users=1)
        clients = [Client([one], journal.write, Random(os.urandom(8)), retry_timeout_s=PATIENCE_S) for one in servers]
        for product_id in goods.product_ids:
            assert clients[0].count(product_id, 100_000, None).outcome is Outcome.OK
        self.sold = []

        def sell(client):
            while not is_closing.wait(1):
                product_id = goods.product_ids[len(self.sold) % len(goods.product_ids)]
                order_id = client.place(goods.user_ids[0], [(product_id, 1)]).request["order_id"]
                if all(step(order_id).outcome is Outcome.OK for step in (client.pay, client.fulfil)):
                    self.sold.append(order_id)

        pool = ThreadPoolExecutor(len(clients))
        tills = [pool.submit(sell, client) for client in clients]
        try:
            yield
        finally:
            is_closing.set()
            pool.shutdown(wait=False)
        for till in tills:
            till.result()
        final = read_final_state([self.server], goods.product_ids, goods.user_ids, journal.orders)
        journal.close(final)
        assert check(read_history(path)) == []
        assert {final.orders[order_id].status for order_id in self.sold} == {"FULFILLED"}

    def await_sales(self, count=4):
        wanted = len(self.sold) + count
        self.wait(lambda: len(self.sold) >= wanted, "the clients sell")

    @contextmanager
    def without_failure(self):
        before = len(self.server.failures)
        yield
        self.await_sales()
        assert not (failures := self.server.failures[before:]), failures

    def require_clean_audit(self, computer):
        printed = computer.type("audit")
        assert " 0 wrong" in f" {printed}".replace("\n", " ")
        return printed


@contextmanager
def opened(first):
    """Yield a shop whose machines end with the block."""
    shop = Shop(first)
    try:
        yield shop
    finally:
        for computer in shop.computers:
            computer.kill()
            if computer.log.exists():
                lines = [
                    line
                    for line in computer.log.read_text().splitlines()
                    if not re.match(r"Schema|{|[█▀ ]|\d\. |$", line)
                ]
                print(computer.folder.name, *lines[-15:], sep="\n  ")  # noqa: T201 - shown if the test fails


@contextmanager
def timed(what):
    began_s = time.monotonic()
    yield
    print(f"{time.strftime('%X')} {what}: {time.monotonic() - began_s:.0f} s")  # noqa: T201
