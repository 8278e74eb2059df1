"""Reads settings from the environment and from `.env`, and writes them back to an environment."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from decouple import Config

from store_manager import machine_files
from store_manager.errors import SettingError
from store_manager.settings import names, trials
from store_manager.settings.declarations import SETTINGS, Settings
from store_manager.settings.env_files import EnvFile
from store_manager.settings.values import format_value

if TYPE_CHECKING:
    from store_manager.settings.declarations import Setting


def load(directory: Path | None = None, **defaults: str) -> Settings:
    """Return the settings of the environment, else of `.env` in `directory`, else `defaults`, else the declared ones.

    `directory` is the working directory by default. Raises SettingError, which names the setting that is wrong. A name
    or line that only looks like a setting gets a warning on standard error: logging is not configured yet.
    """
    file = EnvFile(machine_files.ENV_FILE.find_path(directory or Path.cwd()))
    for warning in (*file.warnings, *names.describe_unknown(os.environ, file.data)):
        sys.stderr.write(f"Warning: {warning}\n")
    if not os.environ.get("CASSANDRA_HOSTS"):
        file.data |= EnvFile(machine_files.CONNECTION.find_path(directory)).data
    config = Config(file)
    texts = {one: _read(one, config) or defaults.get(one.attribute, "") for one in SETTINGS}
    for one in SETTINGS if trials.is_here(directory) else ():
        if texts[one] and trials.forbids(one.name, texts[one]):
            sys.stderr.write(f"Warning: {trials.NOTICE}, so it does not use {one.name}.\n")
            texts[one] = ""
    return Settings(**{one.attribute: one.parse(text) for one, text in texts.items()})


def to_environment(settings: Settings) -> dict[str, str]:
    """Return the environment variables from which `load` makes these settings again; secrets are among them."""
    return {one.name: format_value(getattr(settings, one.attribute)) for one in SETTINGS}


def _read(setting: Setting, config: Config) -> str:
    """Return the text of a setting; that of a secret may be in a file of its own, which is how containers get it."""
    text: str = config(setting.name, default="").strip()
    path = config(setting.file_name, default="").strip() if setting.secret else ""
    if not path:
        return text
    if text:
        raise SettingError(
            f"{setting.name} and {setting.file_name} are both set: keep one of them", setting=setting.file_name
        )
    try:
        secret = Path(path).read_text(encoding="utf-8").strip()
    except (OSError, UnicodeDecodeError) as error:
        raise _secret_file_error(setting, path, "can be read as UTF-8 text") from error
    if not secret or "\n" in secret:
        raise _secret_file_error(setting, path, "holds the secret in one line and nothing else")
    return secret


def _secret_file_error(setting: Setting, path: str, needed: str) -> SettingError:
    return SettingError(
        f"{setting.file_name} is {path!r}, but must be the path of a file that {needed}", setting=setting.file_name
    )
