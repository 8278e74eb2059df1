"""Creates certificate authorities, and the certificates that they sign."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from store_manager import clocks

if TYPE_CHECKING:
    from ipaddress import IPv4Address

LIFETIME = timedelta(days=20 * 365)
CLOCK_MARGIN = timedelta(days=1)

_SIGNS_CERTIFICATES = x509.KeyUsage(
    key_cert_sign=True,
    crl_sign=True,
    digital_signature=False,
    content_commitment=False,
    key_encipherment=False,
    data_encipherment=False,
    key_agreement=False,
    encipher_only=False,
    decipher_only=False,
)
_CRITICAL = (x509.BasicConstraints, x509.KeyUsage, x509.NameConstraints)


@dataclass(frozen=True)
class Identity:
    """A certificate with its private key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def certificate_pem(self) -> str:
        """The certificate as text."""
        return self.certificate.public_bytes(Encoding.PEM).decode()

    @property
    def key_pem(self) -> str:
        """The key as unencrypted text."""
        return self.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()

    @property
    def fingerprint(self) -> str:
        """The certificate's SHA-256, as devices show it."""
        return self.certificate.fingerprint(hashes.SHA256()).hex(":").upper()


def create_authority(name: str, *limits: x509.ExtensionType) -> Identity:
    """Return a new root, which may have one intermediate below it."""
    return sign(name, None, x509.BasicConstraints(ca=True, path_length=1), _SIGNS_CERTIFICATES, *limits)


def issue(authority: Identity, address: IPv4Address) -> str:
    """Return a PEM file with a new key and its certificate, for a server and client at this address.

    It is valid for as long as its authority, whatever this machine's clock says.
    """
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH])
    names, start = x509.SubjectAlternativeName([x509.IPAddress(address)]), authority.certificate.not_valid_before_utc
    issued = sign(str(address), authority, names, usage, start=start + CLOCK_MARGIN)
    return issued.key_pem + issued.certificate_pem


def sign(
    name: str,
    signer: Identity | None,
    *extensions: x509.ExtensionType,
    lifetime: timedelta = LIFETIME,
    start: datetime | None = None,
) -> Identity:
    """Return a new key with a certificate; without a signer, it signs itself."""
    key, now = ec.generate_private_key(ec.SECP256R1()), start or clocks.system_time()
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    issuer, issuer_key = (signer.certificate.subject, signer.key) if signer else (subject, key)
    builder = x509.CertificateBuilder(
        issuer, subject, key.public_key(), x509.random_serial_number(), now - CLOCK_MARGIN, now + lifetime
    )
    for extension in (
        x509.SubjectKeyIdentifier.from_public_key(key.public_key()),
        x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key.public_key()),
        *extensions,
    ):
        builder = builder.add_extension(extension, critical=isinstance(extension, _CRITICAL))
    return Identity(builder.sign(issuer_key, hashes.SHA256()), key)
