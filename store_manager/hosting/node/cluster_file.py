"""The file `cluster.json`, from which a command learns about a cluster that an earlier command has started."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.node import releases
from store_manager.hosting.node.errors import translate_file_errors

if TYPE_CHECKING:
    from pathlib import Path


@dataclass(frozen=True)
class ClusterRecord:
    """The metadata of a cluster.

    `nodes` counts those that it was created with, `joined` holds the tokens of those that joined later, and `replacing`
    the number of the node that is being replaced, if any. The nodes end with the process `owner_pid`, if there is one.
    `second_datacenter` holds the numbers of the nodes in the second data centre. `cassandra` names the release.
    """

    nodes: int
    network: str
    heap_mb: int
    owner_pid: int | None = None
    joined: tuple[int, ...] = ()
    replacing: tuple[int, ...] = ()
    second_datacenter: tuple[int, ...] = ()
    cassandra: str = "4.1"

    @classmethod
    def read(cls, path: Path) -> ClusterRecord:
        """Read a record; raises NodeError if there is none, or if it is damaged."""
        try:
            values = machine_files.CLUSTER_RECORD.at(path).read()
            lists = ("joined", "replacing", "second_datacenter")
            return cls(**{**values, **{name: tuple(values.get(name, ())) for name in lists}})
        except FileNotFoundError:
            raise NodeError(f"There is no cluster in {path.parent}: bring one up first.") from None
        except (ValueError, TypeError, AttributeError) as error:
            raise NodeError(
                f"{path} is damaged: put back a copy of it, or choose another --name or LAB_HOME."
            ) from error

    def write(self, path: Path) -> None:
        """Write the record, instead of an earlier one."""
        machine_files.CLUSTER_RECORD.at(path).write(asdict(self))


def mend(directory: Path, expected: ClusterRecord) -> None:
    """Write a damaged or missing record again from the nodes' own files, unless further nodes have joined."""
    path = machine_files.CLUSTER_RECORD.inside(directory).path
    first = machine_files.NODE.named(1).inside(directory).path
    joined = machine_files.NODE.named(expected.nodes + 1).inside(directory).path
    if not (first / "data").is_dir() or joined.exists():
        return
    network = None
    with suppress(OSError):
        settings = (first / "conf" / "cassandra.yaml").read_text("latin-1")
        network = re.search(r'"listen_address": "(127\.0\.\d+)\.1",\s*"rpc_address": "\1\.1"', settings)
    with suppress(NodeError):
        found = ClusterRecord.read(path)
        is_same_network = not network or found.network == network[1]
        if found.nodes == expected.nodes and found.cassandra in releases.RELEASES and is_same_network:
            return
    release = releases.CASSANDRA_5 if any(first.glob("data/system_schema/column_masks-*")) else releases.DEFAULT
    with translate_file_errors(directory):
        replace(expected, network=network[1] if network else expected.network, cassandra=release.name).write(path)
