"""Headers, addresses and the conversation with a real mail server."""

import random
from email import message_from_bytes
from email.header import decode_header, make_header
from email.utils import getaddresses
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.controllers.mail import bodies
from store_manager.errors import SettingError
from store_manager.models.mails import Mail
from store_manager.services.mail import messages, smtp
from store_manager.settings import Settings
from tests.support.hosting.certificates import make_certificate
from tests.support.servers.mail_servers import SENDER, Inbox, mail_server

PIECES = ["Roy, Zoé", "\r\nBcc: x@example.org", '"', "<a@b.ca>", "=?utf-8?q?=0D=0AX:_y?=", "\\", "(", ";", "é" * 50]
PIECES += ["\u2028", "\x00", " ", "Ann", "李", "a" * 90, "\n\n"]


@pytest.mark.slow
def test_any_name_stays_text_in_its_header():
    chance = random.Random(1)
    for _ in range(200):
        name = "".join(chance.choices(PIECES, k=chance.randint(1, 4)))
        names = dict.fromkeys(("subject", "sender_name", "recipient_name", "text_body", "html_body"), name)
        mail = Mail(mail_id=uuid4(), address="jd@example.ca", language="fr", queued_at=clocks.now(), **names)
        head = messages.build(mail, SENDER).partition(b"\r\n\r\n")[0]
        read, expected = message_from_bytes(head), " ".join(name.replace("\x00", " ").split())
        assert head.isascii()
        assert len(read.keys()) == 9, name
        assert str(make_header(decode_header(read["Subject"]))) == expected
        for header, address in (("To", "jd@example.ca"), ("From", SENDER)):
            [(shown, found)] = getaddresses([read[header].replace("\r\n", "")])
            assert (str(make_header(decode_header(shown))), found) == (expected, address)


@pytest.mark.parametrize(
    "address", ["a,b@example.ca", "a@example.ca,b.ca", 'a"b@example.ca', "a@b.ca\n", "a..b@c.ca", "=?utf-8?q?a?=@b.ca"]
)
def test_an_address_is_exactly_one_mailbox(address):
    with pytest.raises(ValueError, match="e-mail address"):
        messages.encode_address(address)


def test_a_domain_with_accents_is_written_in_ascii():
    assert messages.encode_address("O'Neil+x@Straße.de") == "O'Neil+x@xn--strae-oqa.de"


def test_a_page_becomes_styled_html_and_text_and_its_markup_stays_text():
    page = '<title>A &amp; B</title><link href="a.css"><p class="shop">1\n2</p><img src="data:,">'
    title, html, text = bodies.convert(
        f"{page}<table><tr><th>&lt;b&gt;\n <small>2 x</small></th><td>3</td></tr></table>"
    )
    assert (title, text) == ("A & B", "1\n2\n\n<b>, 2 x | 3\n")
    assert 'font-weight:bold">1<br>2</p>' in html
    assert not [tag for tag in ("<b>", "<link", "<img", "class=") if tag in html]


def refusal_of(inbox, **changes):
    with pytest.raises(smtp.AccountRefused) as caught:
        smtp.send(Settings(**inbox.settings | changes), SENDER, "jd@example.ca", b"Subject: x\r\n\r\nx")
    assert not caught.value.is_final
    assert not inbox.envelopes
    return caught.value.reason


@pytest.mark.parametrize(("tls", "password"), [("starttls", "secret"), ("implicit", "clé secrète")])
def test_mail_needs_a_trusted_certificate_and_the_password(tmp_path, tls, password):
    with mail_server(tls, make_certificate(tmp_path, "mail"), password) as inbox:
        assert "not trusted" in refusal_of(inbox, smtp_tls_ca="")
        assert "SMTP_PASSWORD: 535" in refusal_of(inbox, smtp_password=password + "x")
        smtp.send(Settings(**inbox.settings), SENDER, "zoé@example.ca", b"Subject: x\r\n\r\nx")
        assert len(inbox.of("zoé@example.ca")) == 1


def test_a_certificate_of_another_host_and_a_server_without_tls_get_nothing(tmp_path):
    with mail_server("starttls", make_certificate(tmp_path, "other", "127.0.0.9")) as inbox:
        assert "mismatch" in refusal_of(inbox)
    with mail_server() as inbox:
        assert "STARTTLS" in refusal_of(inbox, smtp_tls="starttls")


def test_a_password_never_crosses_the_network_unencrypted():
    with pytest.raises(SettingError, match="unencrypted"):
        Settings(smtp_host="smtp.example.ca", smtp_tls="none", smtp_username="shop", smtp_password="secret")


def test_a_server_that_takes_only_oauth_says_so(tmp_path):
    async def offer_oauth(_server, session, _envelope, name, replies):
        session.host_name = name
        return ["250-AUTH XOAUTH2" if "AUTH" in reply else reply for reply in replies]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Inbox, "handle_EHLO", staticmethod(offer_oauth), raising=False)
        with mail_server("starttls", make_certificate(tmp_path, "mail"), "secret") as inbox:
            assert "takes no password, only XOAUTH2" in refusal_of(inbox)


def test_only_a_refusal_of_the_mail_itself_is_final():
    replies = {
        "550 5.4.5 Daily user sending limit exceeded": False,
        "554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException": False,
        "550 Hourly message limit reached": False,
        "530 5.7.0 Authentication required": False,
        "552 5.2.2 The recipient's mailbox is over quota": True,
        "550 5.1.1 <daily@limit.ca>: no such user": True,
    }
    with mail_server() as inbox:
        for reply, is_final in replies.items():
            inbox.refusals["jd@example.ca"] = reply
            with pytest.raises(smtp.NotSent) as caught:
                smtp.send(Settings(**inbox.settings), SENDER, "jd@example.ca", b"Subject: x\r\n\r\nx")
            assert caught.value.is_final == is_final, reply
