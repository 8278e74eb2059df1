"""The labs, worked through to the letter: every command of their pages is run, and prints what the pages say.

The English pages are run. Each French page must have exactly the same commands and outputs.
"""

from __future__ import annotations

import os
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from contextlib import contextmanager, suppress
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from store_manager.hosting.lab import network_partitions
from tests.support.documents import Block, find_unsaid, read_blocks
from tests.support.hosting import cluster_commands

if TYPE_CHECKING:
    from collections.abc import Iterator

ROOT = Path(__file__).parents[2]
LABS = ROOT / "docs" / "labs"
NETWORK = "127.0.41"
"""The pages have the addresses of `make run`, which a developer's own store may be using."""

ENDED = "-- the block has ended --"
OPEN_S, LAB_S, VERB_S = 600, 900, 240

pytestmark = pytest.mark.timeout(OPEN_S + LAB_S + VERB_S)

OTHER_COMMANDS = [
    Block("sh", "lamp=$(fixed_products lamp)\ntoken_of $lamp\nreplicas_of $lamp\ncount_asked $lamp ALL\n"),
    Block("text", "key 0x… has the token -2416874347163489704\n127.0.0.3 then 127.0.0.1 then 127.0.0.2\n3\n"),
    Block("sh", "products=$(new_products 2)\nread_each $store $products\nask_alone 3 $(new_product lamp)\n"),
    Block("text", "2 200\n200, possibly stale\n10\n"),
    Block("sh", """show "Stock.objects.filter(product_id='$lamp').update(on_hand=3)"\nshow 'Stok.objects'\n"""),
    Block("text", "result WriteRefused: …\nresult NameError: name 'Stok' is not defined\n"),
]
"""What prepare.sh offers and no page shows, and two mistakes of a learner."""


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of the nodes' data, which every fresh start uses again."""
    home = tmp_path_factory.mktemp("labs")
    jars = ROOT / ".lab" / "jars"
    jars.mkdir(parents=True, exist_ok=True)
    (home / "jars").symlink_to(jars)
    return home


@pytest.fixture(scope="module")
def terminal(home: Path) -> Iterator[dict[str, str]]:
    """The second terminal for all labs but the first."""
    with running_store(home) as environment:
        yield environment
        break_nodes(environment)


@contextmanager
def running_store(home: Path) -> Iterator[dict[str, str]]:
    """Yield the environment of the learner's second terminal, while the first one runs the store. Then start afresh."""
    port, other_port = free_ports(2)
    own = os.environ | {"LAB_HOME": str(home), "LAB_NETWORK": NETWORK, "HTTP_PORT": str(port)}
    own.pop("CASSANDRA_HOSTS", None)
    store = f"http://127.0.0.1:{port}"
    log = (home / "store.log").open("w", encoding="utf-8")
    running = subprocess.Popen(
        [sys.executable, "-c", cluster_commands.SCRIPT, "run", "--nodes", "3"],
        cwd=ROOT,
        env=own,
        stdout=log,
        stderr=subprocess.STDOUT,
    )
    try:
        wait_until_open(store, running, home / "store.log")
        yield own | {"store": store, "other_port": str(other_port)}
    finally:
        running.send_signal(signal.SIGTERM)
        running.wait(60)
        log.close()
        start_afresh(home, own)


def start_afresh(home: Path, environment: dict[str, str]) -> None:
    removed = subprocess.run(
        ["bash", "-eu", "-o", "pipefail", "-c", ". docs/labs/prepare.sh\nstart_afresh --yes"],
        cwd=ROOT,
        env=environment,
        check=True,
        capture_output=True,
        text=True,
    )
    assert removed.stdout.startswith("Removed ")
    assert [path.name for path in home.iterdir() if path.is_dir() and not path.is_symlink()] == []


def break_nodes(environment: dict[str, str]) -> None:
    """Leave the nodes as whoever gives up a lab does, one halted and one dead: a fresh start has to work even so."""
    for verb in ("freeze 1", "kill 2"):
        lab(verb, environment, check=True)


def lab(verb: str, environment: dict[str, str], *, check: bool) -> None:
    command = [sys.executable, "-c", cluster_commands.SCRIPT, "lab", "--name", "store-3", *verb.split()]
    subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, check=check, timeout=VERB_S)


def free_ports(count: int) -> list[int]:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


def wait_until_open(store: str, running: subprocess.Popen[bytes], log: Path) -> None:
    end_s = time.monotonic() + OPEN_S
    while True:
        try:
            urllib.request.urlopen(f"{store}/readyz", timeout=2).close()
        except OSError:
            told = log.read_text(encoding="utf-8")
            assert running.poll() is None, told
            assert time.monotonic() < end_s, told
            time.sleep(0.5)
        else:
            return


def test_a_row_is_on_three_of_four_nodes_after_lab_1(home: Path) -> None:
    with running_store(home) as terminal:
        check(read_lab(1), terminal)


def test_the_commands_that_no_page_shows_work_too(terminal: dict[str, str]) -> None:
    check(OTHER_COMMANDS, terminal)


@pytest.mark.parametrize("number", range(2, 8))
def test_whoever_works_through_a_lab_sees_what_its_page_says(number: int, terminal: dict[str, str]) -> None:
    blocks = read_lab(number)
    if any("$lab cut" in block.text for block in blocks) and (lack := network_partitions.missing_requirement()):
        pytest.skip(f"a cluster can't be cut in two here: {lack}")
    check(blocks, terminal)


def test_the_stock_counts_every_order_that_lab_8_places_during_the_join(terminal: dict[str, str]) -> None:
    printed = check(read_lab(8), terminal)
    [accepted] = re.findall(r"(\d+) orders accepted", printed)
    assert int(accepted) > 1
    assert re.findall(r"reserved=(\d+)", printed) == [accepted]


def read_lab(number: int) -> list[Block]:
    """Return the commands and outputs of a lab, which must be the same in both languages."""
    [english], [french] = (list((LABS / language).glob(f"{number}-*.md")) for language in ("en", "fr"))
    assert read_blocks(french) == read_blocks(english)
    return read_blocks(english)


def check(blocks: list[Block], terminal: dict[str, str]) -> str:
    """Run the commands, require the output that follows each of them, and return all that they printed."""
    moved = [Block(block.kind, block.text.replace("127.0.0.", f"{NETWORK}.")) for block in blocks]
    steps = [(step, then) for step, then in pairwise([*moved, None]) if step and step.kind == "sh"]
    try:
        told = work_through([step for step, _ in steps], terminal)
    except BaseException:
        mend(terminal)
        raise
    faults = [
        f"{step.text}\nprinted\n{printed}\nwithout\n{unsaid}"
        for (step, then), printed in zip(steps, told[:-1], strict=True)
        if then and then.kind == "text" and (unsaid := find_unsaid(then.text, printed)) is not None
    ]
    assert not faults, "\n\n".join(faults)
    return "".join(told)


def mend(terminal: dict[str, str]) -> None:
    """Bring all nodes back, so that a lab that fails does not spoil the next one."""
    for verb in ("heal", "thaw 1", "thaw 2", "thaw 3", "start 1", "start 2", "start 3"):
        lab(verb, terminal, check=False)


def work_through(steps: list[Block], terminal: dict[str, str]) -> list[str]:
    """Type all blocks into one shell, and return what each of them printed."""
    typed = "".join(f"{step.text}\necho '{ENDED}'\n" for step in steps)
    shell = subprocess.Popen(
        ["bash", "-eu", "-o", "pipefail", "-c", f". docs/labs/prepare.sh\n{typed}"],
        cwd=ROOT,
        env=terminal,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )
    try:
        told, complaints = shell.communicate(timeout=LAB_S)
    finally:
        with suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)  # what a lab that failed has left in the background
    assert shell.returncode == 0, f"{told}\n{complaints}"
    return told.split(f"{ENDED}\n")
