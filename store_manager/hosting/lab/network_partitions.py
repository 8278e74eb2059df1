"""Network partitions: splits a cluster of this machine in two by rules of the packet filter (iptables). Needs root.

All nodes of a machine connect to each other from 127.0.0.1, so a rule tells the sending node by the group id of its
process, and drops what it sends to the Cassandra ports of a node on the other side. Clients keep their connections,
because responses to them go to other ports. Every rule has a comment with the cluster's network, by which any later
command finds and removes it.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
from itertools import product
from typing import TYPE_CHECKING

from store_manager.errors import NodeError
from store_manager.hosting.node.nodes import CQL_PORT, STORAGE_PORT

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.hosting.node.nodes import Node

PORTS = (STORAGE_PORT, CQL_PORT)
TOOLS = ("iptables", "iptables-restore")
TOOL_TIMEOUT_S = 10
LOCK_TIMEOUT_S = 5
"""How long a tool waits while another process changes the rules."""


def missing_requirement() -> str | None:
    """Return why this process can't make rules, as the end of a sentence; None if it can."""
    if os.geteuid() != 0:
        return "only root can change the packet filter"
    missing = [tool for tool in TOOLS if shutil.which(tool) is None]
    return f"{' and '.join(missing)} can't be found (on Debian: apt-get install iptables)" if missing else None


def parse_sides(text: str, numbers: Iterable[int]) -> tuple[tuple[int, ...], tuple[int, ...]]:
    """Return the two sides of a network partition, as node numbers: `1,2/3` names both, `3` isolates node 3.

    Raises NodeError unless each node is on one side, and no side is empty.
    """
    known = sorted(numbers)
    if not re.fullmatch(r"\d+(,\d+)*(/\d+(,\d+)*)?", text):
        raise NodeError(f"A cut is written as 3 or as 1,2/3, not {text!r}.")
    first, *rest = [tuple(int(number) for number in side.split(",")) for side in text.split("/")]
    second = rest[0] if rest else tuple(number for number in known if number not in first)
    if sorted([*first, *second]) != known or not second:
        nodes = ", ".join(map(str, known))
        raise NodeError(f"The cut {text} must leave at least one node on each side and name each once, of: {nodes}.")
    return first, second


def find(network: str) -> str | None:
    """Return the sides of this network's partition (`1,2/3`); None without one, or if this process can't tell."""
    rules = _list_rules(network)
    return _comment_of(rules[0]).rpartition(" ")[2] if rules else None


def create(network: str, side: list[Node], other_side: list[Node]) -> None:
    """Drop everything that the two sides send to each other; in the same step, end an earlier partition.

    Raises NodeError if this process can't change the packet filter.
    """
    if reason := missing_requirement():
        raise NodeError(f"A cluster can't be cut in two here: {reason}.")
    sides = "/".join(",".join(str(node.number) for node in nodes) for nodes in (side, other_side))
    pairs = [*product(side, other_side), *product(other_side, side)]
    added = [_format_rule(network, sides, sender, receiver, port) for sender, receiver in pairs for port in PORTS]
    _apply([*_format_removals(network), *added])


def remove(network: str) -> bool:
    """Remove all rules of this network's cluster in one step; return False if there were none."""
    removals = _format_removals(network)
    if removals:
        _apply(removals)
    return bool(removals)


def _comment_prefix(network: str) -> str:
    return f"store-manager lab {network} "


def _format_rule(network: str, sides: str, sender: Node, receiver: Node, port: int) -> str:
    return (
        f"-A OUTPUT -d {receiver.address}/32 -p tcp -m tcp --dport {port} -m owner --gid-owner {sender.gid} "
        f'-m comment --comment "{_comment_prefix(network)}{sides}" -j DROP'
    )


def _format_removals(network: str) -> list[str]:
    return [rule.replace("-A", "-D", 1) for rule in _list_rules(network)]


def _list_rules(network: str) -> list[str]:
    if missing_requirement():
        return []
    listed = _run(["iptables", "--wait", str(LOCK_TIMEOUT_S), "--list-rules", "OUTPUT"])
    return [line for line in listed.splitlines() if _comment_of(line).startswith(_comment_prefix(network))]


def _comment_of(rule: str) -> str:
    words = shlex.split(rule)
    return words[words.index("--comment") + 1] if "--comment" in words else ""


def _apply(changes: list[str]) -> None:
    restore = ["iptables-restore", "--wait", str(LOCK_TIMEOUT_S), "--noflush"]
    _run(restore, "\n".join(["*filter", *changes, "COMMIT", ""]))


def _run(command: list[str], stdin: str | None = None) -> str:
    try:
        done = subprocess.run(  # noqa: S603 (the system's own tools, no shell)
            command, input=stdin, capture_output=True, text=True, check=True, timeout=TOOL_TIMEOUT_S
        )
    except subprocess.CalledProcessError as error:
        raise NodeError(f"The packet filter can't be changed: {error.stderr.strip()}.") from error
    except (OSError, subprocess.TimeoutExpired) as error:
        raise NodeError(f"The packet filter can't be changed: {command[0]} did not respond.") from error
    return done.stdout
