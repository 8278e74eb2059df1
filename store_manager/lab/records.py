"""The file `cluster.json`, from which a command learns about a cluster that an earlier command has started."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING, Any

from store_manager.lab.errors import LabError

if TYPE_CHECKING:
    from pathlib import Path


@dataclass(frozen=True)
class ClusterRecord:
    """The recorded facts about a cluster.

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
        """Read a record; raises LabError if there is none, or if it is damaged."""
        try:
            values: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
            lists = ("joined", "replacing", "second_datacenter")
            return cls(**values | {name: tuple(values.get(name, ())) for name in lists})
        except FileNotFoundError:
            raise LabError(f"There is no cluster in {path.parent}: bring one up first.") from None
        except (ValueError, TypeError, AttributeError) as error:
            raise LabError(f"{path} is damaged: remove {path.parent} and bring the cluster up again.") from error

    def write(self, path: Path) -> None:
        """Write the record, instead of an earlier one."""
        path.write_text(json.dumps(asdict(self)), encoding="utf-8")
