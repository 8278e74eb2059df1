"""A real mail server on loopback, and the store's settings for it."""

import socket
import ssl
from contextlib import contextmanager
from dataclasses import replace
from email import message_from_bytes, policy

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from store_manager.http.contexts import EXTENSION

SENDER = "shop@example.ca"


class Inbox:
    """What a mail server has taken. `refusals` has its reply for some addresses."""

    def __init__(self):
        self.envelopes, self.refusals, self.settings = [], {}, {}
        self.on_data = lambda: None

    async def handle_RCPT(self, _server, _session, envelope, address, _options):  # noqa: N802 - named by aiosmtpd
        if address in self.refusals:
            return self.refusals[address]
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, _session, envelope):  # noqa: N802 - named by aiosmtpd
        self.on_data()
        self.envelopes.append(envelope)
        return "250 OK"

    def of(self, address):
        taken = [one.content for one in self.envelopes if one.rcpt_tos == [address]]
        return [message_from_bytes(content, policy=policy.default) for content in taken]


@contextmanager
def mail_server(tls="none", certificate=None, password=None, host="127.0.0.1"):
    """Yield the `Inbox` of a new server. `certificate` is a file of `make_certificate`."""
    with socket.socket() as probe:
        probe.bind((host, 0))
        port = probe.getsockname()[1]
    inbox, options = Inbox(), {}
    inbox.settings = {"smtp_host": host, "smtp_port": port, "smtp_tls": tls, "smtp_from": SENDER}
    if certificate:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(certificate)
        options = {"ssl_context": context} if tls == "implicit" else {"tls_context": context, "require_starttls": True}
        inbox.settings["smtp_tls_ca"] = str(certificate.with_suffix(".crt"))
    if password:
        inbox.settings |= {"smtp_username": "shop", "smtp_password": password}
        options["auth_require_tls"] = tls == "starttls"  # aiosmtpd does not count implicit TLS
        options["auth_required"] = tls == "starttls"
        options["authenticator"] = lambda *given: AuthResult(
            success=tuple(given[-1]) == (b"shop", password.encode()), handled=False
        )
    controller = Controller(inbox, host, port, server_hostname="mail.test", ready_timeout=30, **options)
    controller.start()
    try:
        yield inbox
    finally:
        controller.stop()


@contextmanager
def with_settings(app, **values):
    """Give a running application other settings, and yield them."""
    before = app.extensions[EXTENSION]
    app.extensions[EXTENSION] = replace(before, settings=replace(before.settings, **values))
    try:
        yield app.extensions[EXTENSION].settings
    finally:
        app.extensions[EXTENSION] = before
