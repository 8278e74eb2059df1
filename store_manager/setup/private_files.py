"""Writes files that hold secrets."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

from store_manager.machines.errors import DeploymentInvalid


def write(path: Path, text: str) -> None:
    """Replace a file by one that only its owner reads. A crash leaves the old or the new one.

    Raises DeploymentInvalid.
    """
    target = path.resolve()  # a link stays a link
    try:
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        descriptor, name = tempfile.mkstemp(dir=target.parent, prefix=f"{target.name}.")
        try:
            with os.fdopen(descriptor, "w", encoding="utf-8") as file:
                file.write(text)
                file.flush()
                os.fsync(file)
            Path(name).replace(target)
        finally:
            Path(name).unlink(missing_ok=True)
        folder = os.open(target.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
    except OSError as error:
        raise DeploymentInvalid(f"{path} can't be written: {error.strerror}.") from error
