"""Writes files that hold secrets."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.utils import durable_files

if TYPE_CHECKING:
    from pathlib import Path


def write(path: Path, text: str) -> None:
    """Replace a file by one that only its owner reads. A crash leaves the old or the new one.

    Raises DeploymentInvalid.
    """
    target = path.resolve()  # a link stays a link
    try:
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        durable_files.write(target, text, 0o600)
    except OSError as error:
        raise DeploymentInvalid(f"{path} can't be written: {error.strerror}.") from error
