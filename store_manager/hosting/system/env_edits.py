"""Changes settings in a `.env` file, and keeps its other lines and its comments."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import SettingError
from store_manager.hosting import private_files
from store_manager.settings import SETTINGS
from store_manager.settings.env_files import EnvFile
from store_manager.settings.names import SECRETS

if TYPE_CHECKING:
    from collections.abc import Mapping
    from pathlib import Path

    from store_manager.settings import Settings

PRIVATE = 0o600


def preview(settings: Settings, values: Mapping[str, str]) -> Settings:
    """Return the settings with these values, and write nothing. Raises SettingError."""
    return replace(settings, **{one.attribute: one.parse(values[one.name]) for one in SETTINGS if one.name in values})


def update(path: Path, values: Mapping[str, str]) -> bool:
    """Set these values in the file, which only its owner may read afterwards. Return whether a value changed.

    Raises SettingError and DeploymentInvalid.
    """
    present = EnvFile(path).data
    changed = {name: value for name, value in values.items() if present.get(name, "") != value}
    text = path.read_text(encoding="utf-8-sig") if path.exists() else ""
    for name, value in changed.items():
        text = _assign(text, name, value)
    if changed or (path.exists() and path.stat().st_mode & 0o777 != PRIVATE):
        private_files.write(machine_files.ENV_FILE.at(path), text)
    return bool(changed)


def _assign(text: str, name: str, value: str) -> str:
    written = _quote(name, value)
    # In a secret, a `#` begins no comment.
    old_value = ".*" if name in SECRETS else r"""(?:[ \t]*(?:".*?"|'.*?'))?.*?(?=[ \t]+#|$)"""
    assignment = re.compile(rf"^([ \t]*(?:export[ \t]+)?{name}[ \t]*=){old_value}", re.MULTILINE)
    text, count = assignment.subn(lambda found: found[1] + written, text)
    if count:
        return text
    separator = "\n" if text and not text.endswith("\n") else ""
    return f"{text}{separator}{name}={written}\n"


def _quote(name: str, value: str) -> str:
    if re.fullmatch(r"[\w@%+=:,./-]*", value):
        return value
    quote = '"' if "'" in value else "'"
    if re.search(rf"[\r\n]|{quote}\s+#", value):
        raise SettingError(f"The value of {name} can't be written into .env", setting=name)
    return f"{quote}{value}{quote}"
