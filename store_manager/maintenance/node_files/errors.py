"""The error for a damaged file of a node."""

from __future__ import annotations

from store_manager.errors import NodeError


class DataDamaged(NodeError):
    """A file of the node is changed or missing, so the node would serve only a part of its data."""

    code = "DATA_DAMAGED"


def damage_error(finding: str) -> DataDamaged:
    """Return the error for a finding such as "FILE is missing", with what to do."""
    return DataDamaged(
        f"The data on this disk are damaged: {finding}. Bring the shop back from its backups with "
        "`store-manager setup --restore PLACE`, which keeps the damaged folder."
    )
