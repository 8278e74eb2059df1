"""The shop's root, and the server's certificate that it signs, in STORE_CERTIFICATES.

Each address has a folder of its own. So a new name replaces no root, and the former name gets its root back.
"""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.x509.oid import ExtendedKeyUsageOID

from store_manager import clocks, machine_files
from store_manager.hosting import private_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import root_certificate
from store_manager.hosting.network.addresses import parse_host
from store_manager.hosting.network.authorities import Identity, sign
from store_manager.utils import clock_records

if TYPE_CHECKING:
    from store_manager.settings import Settings

LIFETIME = timedelta(days=365)
"""Apple's devices refuse more than 825 days under a root that the user installed, and 398 under others."""

MAX_CLOCK_ERROR = timedelta(days=450)
"""A certificate can span this much more, within those 825 days."""

RENEWAL_MARGIN = timedelta(days=120)

EARLIEST_YEAR = 2026
"""A clock that shows an earlier year was not set."""

_DAMAGED = (DeploymentInvalid, InvalidSignature, UnsupportedAlgorithm, ValueError, TypeError, x509.InvalidVersion)


def folder_of(settings: Settings) -> Path:
    """Return the folder with the root and the certificate of STORE_ADDRESS."""
    return (
        machine_files.ADDRESS_CERTIFICATES.named(settings.store_address).inside(Path(settings.store_certificates)).path
    )


def server_file_of(settings: Settings) -> Path:
    """Return the file with the server's certificate and its key: one file, so both are replaced at once."""
    return machine_files.SERVER_CERTIFICATE.inside(folder_of(settings)).path


def has_root(settings: Settings) -> bool:
    """Tell whether `setup` has made a root for STORE_ADDRESS."""
    return bool(settings.store_address) and machine_files.ROOT_CERTIFICATE.inside(folder_of(settings)).path.exists()


def read_root(settings: Settings) -> Identity:
    """Return the root of STORE_ADDRESS. Raises DeploymentInvalid."""
    try:
        is_there = has_root(settings)
    except OSError as error:
        raise DeploymentInvalid(f"{folder_of(settings)} can't be read: {error.strerror}.") from error
    if not is_there:
        raise DeploymentInvalid(
            f"The root certificate of {settings.store_address} is not in {folder_of(settings)}. Put it back, or make "
            "a new one with `store-manager setup`, which every device then has to install."
        )
    try:
        root = root_certificate.read(folder_of(settings))
        root.certificate.verify_directly_issued_by(root.certificate)
    except _DAMAGED as error:
        raise DeploymentInvalid(
            f"root.crt or root.key in {folder_of(settings)} is damaged or can't be read. Put it back, or rename that "
            "folder and make a new root with `store-manager setup`, which every device then has to install."
        ) from error
    _require_limited(root, settings)
    return root


def provide_root(settings: Settings) -> Identity:
    """Return the root of STORE_ADDRESS, which is made if there is none. Raises DeploymentInvalid."""
    if not has_root(settings):
        if (now := clocks.system_time()).year < EARLIEST_YEAR:
            raise DeploymentInvalid(f"This machine's clock says {now:%Y-%m-%d}. Set it, then try again.")
        save_root(settings, root_certificate.create(parse_host(settings.store_address)))
    return read_root(settings)


def save_root(settings: Settings, root: Identity) -> None:
    """Make this the root of STORE_ADDRESS. The folder of another root is renamed. Raises DeploymentInvalid."""
    _require_limited(root, settings)
    folder = folder_of(settings)
    certificate_file = machine_files.ROOT_CERTIFICATE.inside(folder)
    if has_root(settings) and certificate_file.read_bytes() != root.certificate_pem.encode():
        former = machine_files.FORMER_CERTIFICATES.named(folder.name, f"{clocks.system_time():%Y%m%dT%H%M%S.%f}")
        folder.rename(former.inside(folder.parent).path)
    private_files.write(machine_files.ROOT_KEY.inside(folder), root.key_pem)
    private_files.write(certificate_file, root.certificate_pem)  # last: without it, the next call starts again


def _require_limited(root: Identity, settings: Settings) -> None:
    if not root_certificate.is_limited_to(root, parse_host(settings.store_address)):
        raise DeploymentInvalid(f"The root for {folder_of(settings)} is not limited to {settings.store_address}.")


def is_clock_behind(root: Identity) -> bool:
    """Tell whether this machine's clock shows a time before the root was made."""
    return clocks.system_time() < root.certificate.not_valid_before_utc


def renew(settings: Settings) -> bool:
    """Write a new certificate for the server unless the present one is good; return whether it did.

    A clock that is surely wrong, as after a boot without a battery, renews nothing. During a suspected clock error,
    the certificate also fits the time before the leap, which devices may still have. Raises DeploymentInvalid.
    """
    root = read_root(settings)
    present = _read_certificate(server_file_of(settings), root)
    now, clock_error = clocks.system_time(), clock_records.find_suspected_error()
    first, last = sorted((now - clock_error, now if abs(clock_error) <= MAX_CLOCK_ERROR else now - clock_error))
    if present and (
        is_clock_behind(root)
        or present.not_valid_before_utc <= first <= last < present.not_valid_after_utc - RENEWAL_MARGIN
    ):
        return False
    host = parse_host(settings.store_address)
    issued = sign(
        "Store Manager",  # OpenSSL would take an IP address here for a DNS name, which the root forbids
        root,
        x509.SubjectAlternativeName([x509.DNSName(host) if isinstance(host, str) else x509.IPAddress(host)]),
        x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]),
        x509.BasicConstraints(ca=False, path_length=None),
        lifetime=last - first + LIFETIME,
        start=first,
    )
    server_file = machine_files.SERVER_CERTIFICATE.inside(folder_of(settings))
    private_files.write(server_file, issued.certificate_pem + issued.key_pem)
    return True


def _read_certificate(path: Path, root: Identity) -> x509.Certificate | None:
    try:
        certificate = root_certificate.parse(pem := path.read_bytes(), pem, str(path)).certificate
        certificate.verify_directly_issued_by(root.certificate)
    except (OSError, *_DAMAGED):
        return None
    return certificate
