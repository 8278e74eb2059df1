"""The root certificate that a shop's phones install. Name constraints limit it to the shop's address.

Caddy's own root has no such limit. Caddy uses this one if it finds it in its storage, and signs the rest itself.
"""

from __future__ import annotations

import os
import secrets
from ipaddress import ip_network
from typing import TYPE_CHECKING

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from cryptography.x509.oid import ExtendedKeyUsageOID

from store_manager import clocks, machine_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network.authorities import Identity, create_authority

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.hosting.network.addresses import Host

IN_CADDY_STORAGE = "pki/authorities/local"


def create(shop: Host) -> Identity:
    """Return a new root for web servers at this address, or at this name and the names below it."""
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
    return create_authority(f"Store Manager shop {secrets.token_hex(4)}", _constraints_for(shop), usage)


def read(directory: Path) -> Identity:
    """Read `root.crt` and `root.key`; raises DeploymentInvalid."""
    try:
        certificate_pem = machine_files.ROOT_CERTIFICATE.inside(directory).read_bytes()
        key_pem = machine_files.ROOT_KEY.inside(directory).read_bytes()
        return parse(certificate_pem, key_pem, str(directory))
    except OSError as error:
        raise DeploymentInvalid(f"{directory} must hold root.crt and root.key as readable PEM files.") from error


def parse(certificate_pem: bytes, key_pem: bytes, source: str) -> Identity:
    """Return the root of two PEM files, whose `source` is for messages; raises DeploymentInvalid."""
    try:
        certificate, key = x509.load_pem_x509_certificate(certificate_pem), load_pem_private_key(key_pem, None)
    except (ValueError, TypeError) as error:
        raise DeploymentInvalid(f"{source} must hold root.crt and root.key as readable PEM files.") from error
    if not isinstance(key, ec.EllipticCurvePrivateKey) or key.public_key() != certificate.public_key():
        raise DeploymentInvalid(f"root.key in {source} is not the elliptic-curve key of root.crt.")
    return Identity(certificate, key)


def is_limited_to(root: Identity, shop: Host) -> bool:
    """Tell whether a root vouches for this shop and nothing else."""
    return _constraints_of(root) == _constraints_for(shop)


def provide(storage: Path, shop: Host, *, replace: bool = False) -> tuple[Identity, bool]:
    """Return the root in Caddy's storage, and whether it is new.

    An existing root stays, because devices trust it, unless it is for another address or `replace` is set. Then the
    whole storage is renamed, so that Caddy also forgets the certificates that the old root signed.
    """
    directory = storage / IN_CADDY_STORAGE
    if (directory / "root.crt").exists():
        if not replace:
            root = read(directory)
            if _constraints_of(root) is None or is_limited_to(root, shop):
                return root, False
        storage.rename(storage.with_name(f"{storage.name}.until-{clocks.system_time():%Y%m%dT%H%M%S.%f}"))
    root = create(shop)
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    for name, text in (("root.key", root.key_pem), ("root.new", root.certificate_pem)):
        with (directory / name).open("wb", buffering=0) as file:
            file.write(text.encode())
            os.fsync(file)
    (directory / "root.new").rename(directory / "root.crt")  # last: after a crash before it, the next call starts again
    return root, True


def _constraints_for(shop: Host) -> x509.NameConstraints:
    # A kind of name that is not mentioned has no limit, so DNS names and IP addresses are both mentioned.
    if isinstance(shop, str):
        everywhere = [x509.IPAddress(ip_network(network)) for network in ("0.0.0.0/0", "::/0")]
        return x509.NameConstraints([x509.DNSName(shop)], everywhere)
    return x509.NameConstraints([x509.IPAddress(ip_network(shop)), x509.DNSName("invalid")], None)


def _constraints_of(root: Identity) -> x509.NameConstraints | None:
    return next((one.value for one in root.certificate.extensions if isinstance(one.value, x509.NameConstraints)), None)
