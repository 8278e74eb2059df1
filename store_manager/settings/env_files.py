"""Reads `.env` files, in the forms in which shells, containers and editors write them."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from decouple import RepositoryEnv

from store_manager.errors import SettingError
from store_manager.settings.names import LIKE_A_SETTING, SECRETS

if TYPE_CHECKING:
    from pathlib import Path

_ASSIGNMENT = re.compile(r"(?:export\s+)?([\w.-]+)\s*=(.*)")
_QUOTED = re.compile(r"""\s*(["'])(.*?)\1(?:\s+#.*)?""")
_COMMENT = re.compile(r"\s#.*")


class EnvFile(RepositoryEnv):  # type: ignore[misc]  # python-decouple has no types
    """A `.env` file for python-decouple, whose own reader misreads a byte-order mark, `export` and trailing comments.

    A value may be in quotes. Without them, a `#` after a space begins a comment, except in a secret. `warnings` names
    the lines that mention a setting without assigning it; other lines may belong to other programs. A missing file is
    empty. Raises SettingError for a file that is not UTF-8 text.
    """

    def __init__(self, path: Path) -> None:
        self.data: dict[str, str] = {}
        self.warnings: list[str] = []
        for number, line in enumerate(map(str.strip, _read_lines(path)), start=1):
            if assigned := _ASSIGNMENT.fullmatch(line):
                name, text = assigned.groups()
                self.data[name] = text.strip() if name in SECRETS and not _QUOTED.fullmatch(text) else _read_value(text)
            elif not line.startswith("#") and (found := LIKE_A_SETTING.search(line)):
                self.warnings.append(f"Line {number} of {path} does not set {found[0]}: write it as {found[0]}=value")


def _read_lines(path: Path) -> list[str]:
    try:
        return path.read_text(encoding="utf-8-sig").split("\n") if path.is_file() else []
    except (OSError, UnicodeDecodeError) as error:
        raise SettingError(f"{path} can't be read as UTF-8 text: correct the file or its permissions") from error


def _read_value(text: str) -> str:
    quoted = _QUOTED.fullmatch(text)
    return quoted[2] if quoted else _COMMENT.sub("", text).strip()
