"""Hands one message to the mail server of the settings."""

from __future__ import annotations

import base64
import re
import smtplib
import ssl
from contextlib import closing, suppress
from typing import TYPE_CHECKING

from store_manager.utils import tls

if TYPE_CHECKING:
    from store_manager.settings import Settings

TIMEOUT_S = 30.0
"""How long the mail server may stay silent."""

MAX_REASON_LENGTH = 300

_AUTHENTICATED, _FIRST_PERMANENT_CODE, _TOO_LARGE = 235, 500, 552
_PASSWORD_LOGINS = {"PLAIN", "LOGIN", "CRAM-MD5"}
_OF_ACCOUNT = re.compile(
    r"^53[0458]|\b5\.(4\.5|1\.8|2\.252|7\.(57|60|23[23]|70[58]))\b|SubmissionQuota|"
    r"\b(sending|submission|daily|hourly|rate)\b[\w ]{0,20}\b(limit|quota)",
    re.IGNORECASE,
)
"""Replies to a recipient or a message that concern the account: no login, a used-up quota, or a barred sender."""

_USUAL_PORTS = {"starttls": 587, "implicit": 465, "none": 25}


class NotSent(Exception):
    """The mail server has not confirmed a message. If `is_final`, the same attempt would fail again."""

    def __init__(self, reason: str, *, is_final: bool) -> None:
        super().__init__(reason)
        self.reason = " ".join(reason.split())[:MAX_REASON_LENGTH]
        self.is_final = is_final


class AccountRefused(NotSent):
    """The mail server takes no mail at all until somebody corrects the account or the settings, or a quota renews."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason, is_final=False)


def send(settings: Settings, sender: str, recipient: str, message: bytes) -> None:
    """Return once the mail server has taken a message. Raises `NotSent`."""
    try:
        _converse(settings, sender, recipient, message)
    except smtplib.SMTPRecipientsRefused as error:
        raise _refusal_error("the address", *error.recipients[recipient]) from error
    except smtplib.SMTPAuthenticationError as error:
        raise AccountRefused(_describe("SMTP_USERNAME or SMTP_PASSWORD", error.smtp_code, error.smtp_error)) from error
    except smtplib.SMTPSenderRefused as error:
        if error.smtp_code == _TOO_LARGE:  # the size is announced together with the sender
            raise _refusal_error("the mail", error.smtp_code, error.smtp_error) from error
        raise _account_error("the sender SMTP_FROM", error.smtp_code, error.smtp_error) from error
    except smtplib.SMTPDataError as error:
        raise _refusal_error("the mail", error.smtp_code, error.smtp_error) from error
    except smtplib.SMTPResponseException as error:
        raise _account_error("the connection", error.smtp_code, error.smtp_error) from error
    except smtplib.SMTPNotSupportedError as error:
        raise AccountRefused(f"The mail server lacks a feature: {error}") from error
    except ssl.SSLCertVerificationError as error:
        reason = f"The certificate of SMTP_HOST is not trusted: {error.verify_message}. See SMTP_TLS_CA"
        raise AccountRefused(reason) from error
    except (OSError, UnicodeError) as error:  # the latter for a host name that can't exist
        reason = f"The connection to the mail server failed: {error}. Check SMTP_HOST, SMTP_PORT and SMTP_TLS"
        raise NotSent(reason, is_final=False) from error


def _converse(settings: Settings, sender: str, recipient: str, message: bytes) -> None:
    host, port = settings.smtp_host, settings.smtp_port or _USUAL_PORTS[settings.smtp_tls]
    # Without a name of ours, smtplib would look up that of this machine for each mail.
    own_name = sender.rpartition("@")[2]
    server: smtplib.SMTP
    if settings.smtp_tls == "implicit":
        server = smtplib.SMTP_SSL(host, port, own_name, timeout=TIMEOUT_S, context=_make_context(settings))
    else:
        server = smtplib.SMTP(host, port, own_name, timeout=TIMEOUT_S)
    with closing(server):
        if settings.smtp_tls == "starttls":
            server.starttls(context=_make_context(settings))
        server.ehlo_or_helo_if_needed()
        if settings.smtp_username:
            _log_in(server, settings.smtp_username, settings.smtp_password)
        is_international = not (sender + recipient).isascii()
        if is_international and not server.has_extn("smtputf8"):
            reason = "The mail server lacks a feature: it takes no address with accents before the @ (SMTPUTF8)"
            raise NotSent(reason, is_final=True)
        server.sendmail(sender, [recipient], message, ["SMTPUTF8"] if is_international else [])
        with suppress(OSError):  # the message is taken, whatever follows
            server.quit()


def _make_context(settings: Settings) -> ssl.SSLContext:
    return tls.make_client_context(settings.smtp_tls_ca)


def _log_in(server: smtplib.SMTP, username: str, password: str) -> None:
    offered = server.esmtp_features.get("auth", "").upper().split()
    if offered and _PASSWORD_LOGINS.isdisjoint(offered):
        raise AccountRefused(
            f"The mail server takes no password, only {', '.join(offered)}. Allow passwords for this account, or use "
            "another mail server"
        )
    if (username + password).isascii():
        server.login(username, password)
        return
    # smtplib sends only ASCII, although the mechanism PLAIN is defined for UTF-8.
    code, reply = server.docmd("AUTH", "PLAIN " + base64.b64encode(f"\0{username}\0{password}".encode()).decode())
    if code != _AUTHENTICATED:
        raise smtplib.SMTPAuthenticationError(code, reply)


def _refusal_error(what: str, code: int, reply: bytes | str) -> NotSent:
    """Return the error for a refused recipient or message."""
    reason = _describe(what, code, reply)
    if _OF_ACCOUNT.search(reason.partition(": ")[2]):
        return AccountRefused(reason)
    return NotSent(reason, is_final=code >= _FIRST_PERMANENT_CODE)


def _account_error(what: str, code: int, reply: bytes | str) -> NotSent:
    """Return the error for a refusal that came before the mail server knew the recipient."""
    reason = _describe(what, code, reply)
    return AccountRefused(reason) if code >= _FIRST_PERMANENT_CODE else NotSent(reason, is_final=False)


def _describe(what: str, code: int, reply: bytes | str) -> str:
    text = reply.decode(errors="replace") if isinstance(reply, bytes) else reply
    return f"The mail server refused {what}: {code} {text}"
