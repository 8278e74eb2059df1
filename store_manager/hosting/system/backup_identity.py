"""What an encrypted backup carries besides the rows, so that devices trust a new machine as they did the lost one."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import click

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import root_certificate, shop_certificates
from store_manager.maintenance.backups import files
from store_manager.settings import format_value

if TYPE_CHECKING:
    from store_manager.hosting.network.authorities import Identity
    from store_manager.maintenance.backups.targets import Target
    from store_manager.settings import Settings

CARRIED = (
    *("STORE_ADDRESS", "HTTP_PORT", "STORE_CURRENCY", "STORE_TIMEZONE", "CASSANDRA_KEYSPACE", "PRINTERS"),
    "STORE_NAME",
    *("BACKUP_PUBLIC_KEYS", "BACKUP_EVERY_HOURS", "BACKUP_KEEP", "BACKUP_INCREMENTS", "BACKUP_FULL_EVERY_DAYS"),
)
"""The settings that belong to the shop, and not to its machine. A backup can set no others."""


@dataclass(frozen=True)
class ShopCopy:
    """The settings and the root of the shop that made a backup."""

    values: dict[str, str]
    root: Identity


def attach(target: Target, settings: Settings) -> Target:
    """Return a target whose encrypted backups carry the shop. A missing root stops no backup."""
    if not settings.store_address:
        return target
    try:
        root = shop_certificates.read_root(settings)
    except DeploymentInvalid as error:
        click.echo(f"Warning: the backup will lack the shop's certificate. {error.message}", err=True)
        return target
    values = {name: format_value(getattr(settings, name.lower())) for name in CARRIED}
    return replace(target, shop=values | {"root.crt": root.certificate_pem, "root.key": root.key_pem})


def read(backup: files.Source) -> ShopCopy | None:
    """Return the shop that a backup carries, if any. Raises BackupInvalid and DeploymentInvalid."""
    if not (shop := files.read_shop(backup)):
        return None
    root = root_certificate.parse(shop["root.crt"].encode(), shop["root.key"].encode(), str(backup))
    return ShopCopy({name: shop[name] for name in CARRIED if name in shop}, root)
