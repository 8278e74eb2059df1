"""Writes files that hold secrets, and tells the owner which one has failed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.hosting.errors import DeploymentInvalid

if TYPE_CHECKING:
    from store_manager.machine_files import PrivateFile


def write[ValueT](file: PrivateFile[ValueT], value: ValueT) -> None:
    """Replace a file that only its owner reads. A crash leaves the old or the new one. Raises DeploymentInvalid."""
    try:
        file.write(value)
    except OSError as error:
        raise DeploymentInvalid(f"{file.path} can't be written: {error.strerror}.") from error
