"""Writes a folder for each machine, with its addresses and secrets. What all shops share is in `compose/machine/`."""

from __future__ import annotations

import json
import secrets
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import authorities, root_certificate
from store_manager.hosting.network.addresses import MACHINE_COUNT
from store_manager.hosting.node import safe_settings
from store_manager.money import CURRENCIES
from store_manager.settings.declarations import SETTINGS
from store_manager.utils.token_ring import FIRST_TOKEN, RING_SIZE

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from ipaddress import IPv4Address

    from store_manager.hosting.network.addresses import Addresses


def create(
    target: Path, addresses: Addresses, root: Path | None, *, currency: str, timezone: str
) -> authorities.Identity:
    """Create `target` with all folders, or nothing, and return the shop's root. Raises DeploymentInvalid."""
    given = {"STORE_CURRENCY": currency.strip().upper(), "STORE_TIMEZONE": timezone.strip()}
    settings = {one.name: str(one.parse(given[one.name])) for one in SETTINGS if given.get(one.name)}
    if "STORE_CURRENCY" in settings and settings["STORE_CURRENCY"] not in CURRENCIES:
        raise DeploymentInvalid(
            f"{settings['STORE_CURRENCY']} is not a currency of ISO 4217, such as EUR or USD. If you mean it, "
            "omit --currency, and set STORE_CURRENCY in the .env of each machine."
        )
    authority = root_certificate.read(root) if root else root_certificate.create(addresses.shop)
    if not root_certificate.is_limited_to(authority, addresses.shop):
        raise DeploymentInvalid(f"The root in {root} is not limited to {addresses.shop}: omit --root to get a new one.")
    if target.exists():
        raise DeploymentInvalid(
            f"{target} exists, and new passwords would not fit running machines: keep it, or choose another --output."
        )
    # Two authorities, so that a store's certificate can't pass for a node's. Their keys are not kept.
    nodes, stores = (authorities.create_authority(f"Store Manager {kind}") for kind in ("nodes", "stores"))
    shared = {
        "private/cassandra/nodes.crt": nodes.certificate_pem,
        "private/cassandra/stores.crt": stores.certificate_pem,
        "private/store/nodes.crt": nodes.certificate_pem,
        "private/store/password": secrets.token_hex(24),
        "private/superuser/password": secrets.token_hex(24),
        "private/proxy/stores.crt": stores.certificate_pem,
        "private/proxy/root.crt": authority.certificate_pem,
        "private/proxy/root.key": authority.key_pem,
    }
    try:
        with tempfile.TemporaryDirectory(dir=target.parent) as staging:
            for machine in addresses.machines:
                own = {
                    ".env": _format_environment(addresses, machine, settings),
                    "private/cassandra/cassandra.yaml": _format_node(addresses, machine, replacing=False),
                    "private/cassandra/replacing.yaml": _format_node(addresses, machine, replacing=True),
                    "private/cassandra/node.pem": authorities.issue(nodes, machine),
                    "private/store/store.pem": authorities.issue(stores, machine),
                }
                _write_folder(Path(staging, str(machine)), shared | own)
            Path(staging, ".gitignore").write_text("*\n", encoding="utf-8")
            Path(staging).rename(target)
    except OSError as error:
        raise DeploymentInvalid(f"{target} can't be written: {error.strerror}.") from error
    return authority


def _write_folder(folder: Path, files: Mapping[str, str]) -> None:
    # Containers run as different users, and each mounts only its own part. `private` keeps the machine's users out.
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.parent.chmod(0o755)
        path.write_text(text, encoding="utf-8")
        path.chmod(0o644)
    (folder / "private").chmod(0o700)


def _format_environment(addresses: Addresses, machine: IPv4Address, settings: Mapping[str, str]) -> str:
    first_peer, second_peer = (other for other in addresses.machines if other != machine)
    # A repair needs all machines anyway, so one of them can schedule it.
    profiles = {"floating-address": bool(addresses.floating), "repairs": machine == addresses.machines[0]}
    values = {
        "COMPOSE_PROJECT_NAME": "machine",
        "COMPOSE_PROFILES": _join(name for name, is_used in profiles.items() if is_used),
        "MACHINE_ADDRESS": machine,
        "FIRST_PEER": first_peer,
        "SECOND_PEER": second_peer,
        "SHOP_ADDRESS": addresses.shop,
        "FLOATING_ADDRESS": addresses.floating or "",
        **settings,
    }
    return "".join(f"{name}={value}\n" for name, value in values.items())


def _format_node(addresses: Addresses, machine: IPv4Address, *, replacing: bool) -> str:
    """Return a node's cassandra.yaml, as JSON. `compose/services.yml` adds the settings for speed and for repairs."""
    # Seeds with fixed tokens can start in any order. A seed does not stream, so a replacement is not one.
    seeds = _join(seed for seed in addresses.machines if not (replacing and seed == machine))
    encryption = {
        "optional": False,
        "require_client_auth": True,
        "ssl_context_factory": {"class_name": "org.apache.cassandra.security.PEMBasedSslContextFactory"},
        "keystore": "/private/node.pem",
    }
    settings = {
        "cluster_name": "store-manager",
        "listen_address": str(machine),
        "rpc_address": "0.0.0.0",  # noqa: S104 - the health check uses loopback
        "broadcast_rpc_address": str(machine),
        "seed_provider": [
            {"class_name": "org.apache.cassandra.locator.SimpleSeedProvider", "parameters": [{"seeds": seeds}]}
        ],
        "endpoint_snitch": "GossipingPropertyFileSnitch",
        "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner",
        "num_tokens": 1,
        "initial_token": str(FIRST_TOKEN + addresses.machines.index(machine) * (RING_SIZE // MACHINE_COUNT)),
        **safe_settings.SETTINGS,
        "paxos_state_purging": "repaired",
        "authenticator": "PasswordAuthenticator",
        "authorizer": "CassandraAuthorizer",
        # Every node has all passwords from its first start, and needs no other node to check one.
        "default_keyspace_rf": MACHINE_COUNT,
        "auth_read_consistency_level": "LOCAL_ONE",
        "client_encryption_options": {**encryption, "enabled": True, "truststore": "/private/stores.crt"},
        "server_encryption_options": {**encryption, "internode_encryption": "all", "truststore": "/private/nodes.crt"},
    }
    return json.dumps(settings, indent=2) + "\n"


def _join(items: Iterable[object]) -> str:
    return ",".join(map(str, items))
