"""Fetches Preact for the pages from the npm registry, and checks it by hash. The package's build runs this.

It needs only the standard library. By hand: `python -m store_manager.vendor`.
"""

from __future__ import annotations

import base64
import hashlib
import io
import os
import re
import sys
import tarfile
import urllib.request
from http.client import HTTPException
from pathlib import Path

VERSION = "11.3.0"
INTEGRITY = "sha512-wVrk8JgYg6prRFvdGssPI+ZDFNKc5sAlihtovQ/9ZiLYgqctQMGCzlXuPUeYuAO7WwjTPLhvsrD+xMrHZqdKfg=="
"""The hash of the release's archive, as in `package-lock.json`."""

FILES = {
    "preact.js": ("dist/preact.mjs", "3185ac4cdac8f2ac8088b68098519f43f52a11ab0e306ee5205fd4c5f61f40b3"),
    "hooks.js": ("hooks/dist/hooks.mjs", "325e3d90827e1af203af0162302a718a64377eafcb73cd932161a4eb92535a5e"),
    "LICENSE": ("LICENSE", "1fe6958409c8c257a70c587a18b6f7f412b179b456630790d30b2ec9a8e4b7d4"),
}
"""Each file of `FOLDER`, with its path in the archive and its SHA-256 after `_adapt`."""

FOLDER = Path(__file__).parent / "web" / "static" / "vendor"
PUBLIC_REGISTRY = "https://registry.npmjs.org"
TIMEOUT_S = 60


class VendorError(Exception):
    """Preact could not be fetched, or is not the pinned release."""


def is_complete(folder: Path = FOLDER) -> bool:
    """Tell whether the folder has the files of the pinned release, unchanged."""
    return all(
        (folder / name).is_file() and hashlib.sha256((folder / name).read_bytes()).hexdigest() == digest
        for name, (_, digest) in FILES.items()
    )


def fetch(folder: Path = FOLDER) -> None:
    """Put the files into the folder, unless it has them. Raises VendorError."""
    if is_complete(folder):
        return
    archive = _download(find_registry())
    if f"sha512-{base64.b64encode(hashlib.sha512(archive).digest()).decode()}" != INTEGRITY:
        raise VendorError(f"The npm registry sent a Preact {VERSION} with another hash than the pinned one.")
    folder.mkdir(parents=True, exist_ok=True)
    with tarfile.open(fileobj=io.BytesIO(archive)) as members:
        for name, (path, _) in FILES.items():
            member = members.extractfile(f"package/{path}")
            (folder / name).write_bytes(_adapt(member.read() if member else b""))
    if not is_complete(folder):
        raise VendorError(f"The hashes of FILES in {__file__} are not those of Preact {VERSION}.")


def find_registry() -> str:
    """Return the registry that npm would use: that of the environment, the project or the user, or the public one."""
    if registry := _npm_variable("registry"):
        return registry
    for path in (Path(__file__).parent.parent / ".npmrc", _npm_variable("userconfig") or "~/.npmrc"):
        file = Path(os.path.expanduser(path))  # noqa: PTH111 - Path's own method raises for a user without a home
        text = file.read_text(encoding="utf-8") if file.is_file() else ""
        if found := re.findall(r"""^[ \t]*registry[ \t]*=[ \t]*["']?([^\s"']+)""", text, re.MULTILINE):
            return os.path.expandvars(str(found[-1]))
    return PUBLIC_REGISTRY


def _npm_variable(setting: str) -> str:
    return next((value for name, value in os.environ.items() if name.lower() == f"npm_config_{setting}" and value), "")


def _download(registry: str) -> bytes:
    address = f"{registry.rstrip('/')}/preact/-/preact-{VERSION}.tgz"
    try:
        with urllib.request.urlopen(address, timeout=TIMEOUT_S) as response:  # noqa: S310 - the hash is checked
            return bytes(response.read())
    except (OSError, ValueError, HTTPException) as error:
        raise VendorError(
            f"Preact {VERSION}, which the pages need, could not be fetched from the npm registry ({error}). "
            "Check the network, or name a mirror in NPM_CONFIG_REGISTRY."
        ) from error


def _adapt(content: bytes) -> bytes:
    """Make the one import relative, because the pages' policy forbids import maps; drop the link to the source map."""
    return content.replace(b'from"preact"', b'from"./preact.js"').partition(b"//# sourceMappingURL=")[0]


if __name__ == "__main__":
    try:
        fetch()
    except VendorError as failure:
        sys.exit(f"error: {failure}")
