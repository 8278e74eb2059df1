"""The settings that belong to the shop, and so are the same on each of its machines."""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.errors import SettingError
from store_manager.hosting.network import shop_certificates
from store_manager.settings import SETTINGS, to_environment

if TYPE_CHECKING:
    from store_manager.settings import Settings

OWN = (
    *("CASSANDRA_HOSTS", "CASSANDRA_PORT", "CASSANDRA_DATACENTER", "CASSANDRA_REPLICATION_FACTOR", "CASSANDRA_TLS"),
    *("CASSANDRA_USERNAME", "CASSANDRA_PASSWORD", "CASSANDRA_JMX_", "DISK_ALARM_PATH", "LOG_", "SCHEMA_MIGRATIONS"),
    *("HTTP_HOST", "HTTP_PUBLISHED_ON_LOOPBACK", "HTTP_WORKERS", "HTTP_THREADS", "HTTP_TLS_", "STORE_CERTIFICATES"),
    *("STORE_FIRST_KEY", "SHORT_ADDRESS"),
)
"""How the names of the settings begin that each machine has for itself."""

FILES = ("SMTP_TLS_CA", "BACKUP_S3_TLS_CA")
"""The settings that name a file. Its content is shared, and not its path."""

QUORUM_LEVELS = ("LOCAL_QUORUM", "QUORUM")


def read(settings: Settings) -> dict[str, str]:
    """Return the shared settings by their names. They include secrets."""
    values = {name: value for name, value in to_environment(settings).items() if not name.startswith(OWN)}
    return values | {name: Path(values[name]).read_text(encoding="utf-8") for name in FILES if values[name]}


def digest(settings: Settings) -> dict[str, str]:
    """Return a digest of each shared setting, and of the shop's root."""
    values = read(settings) | {"root.crt": shop_certificates.read_root(settings).certificate_pem}
    return {name: hashlib.sha256(value.encode()).hexdigest()[:8] for name, value in values.items()}


def require_quorum_levels(settings: Settings) -> None:
    """Raise SettingError for a level that could miss rows while they are copied, or that needs every machine."""
    for one in SETTINGS:
        level = getattr(settings, one.attribute)
        if one.name.endswith("_CONSISTENCY") and "SERIAL" not in one.name and level not in QUORUM_LEVELS:
            raise SettingError(
                f"{one.name} is {level}, but three machines need LOCAL_QUORUM: remove it from .env, and restart.",
                setting=one.name,
            )
