"""Receipts and purchase orders by e-mail, from the request to a real mail server."""

import threading
from functools import partial
from itertools import count
from uuid import UUID, uuid4

import pytest

from store_manager.dao import mails as mail_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.services.mail import outbox
from store_manager.services.mail.sending import Sender
from store_manager.services.privacy import personal_data
from store_manager.services.system import leases, restores
from tests.support.crashes import CrashError, crash_at_each_write
from tests.support.servers.mail_servers import mail_server, with_settings
from tests.support.shop.locations import limit_caller
from tests.support.shop.purchasing import item, new_goods, new_supplier
from tests.support.shop.sale_items import new_item, pick


class Post:
    def __init__(self, api, inbox, settings):
        self.api, self.inbox, self.settings, self.sender = api, inbox, settings, Sender(settings)

    def request(self, order, status=202, **body):
        return self.api.on(order, "mails", status=status, **body)

    def read(self, mail, status=200):
        return self.api.call("GET", f"/mails/{mail['mail_id']}", status=status)

    def listed(self, order, query=""):
        return self.api.call("GET", f"/mails?document_id={order['order_id']}{query}")["mails"]


@pytest.fixture
def post(api):
    with mail_server() as inbox, with_settings(api.app, **inbox.settings) as settings:
        yield Post(api, inbox, settings)


@pytest.fixture
def sale(api):
    return api.sell(new_item("1234.50", name="Thé <vert>"))


def new_address():
    return f"{uuid4().hex}@example.ca"


def test_a_receipt_reaches_the_customer_once_for_each_key(api, post):
    to, key = new_address(), str(uuid4())
    customer = api.call("POST", "/users", name="Roy, Zoé", email=to)
    sale = api.sell(new_item("1234.50", name="Thé <vert>"), user_id=customer["user_id"])
    mail = post.request(sale, lang="fr", key=key)
    assert pick(mail, "status to kind") == ("WAITING", to, "RECEIPT")
    post.sender.send_due()
    assert pick(post.request(sale, lang="fr", key=key), "mail_id status") == (mail["mail_id"], "SENT")
    assert post.request(sale, 422, lang="en", key=key)["code"] == "IDEMPOTENCY_KEY_REUSED"
    Sender(post.settings).send_due()
    [message] = post.inbox.of(to)
    assert message["To"].addresses[0].display_name == "Roy, Zoé"
    assert message["Subject"].startswith(f"Reçu {sale['number']}")
    text, html = (message.get_body([kind]).get_content() for kind in ("plain", "html"))
    assert "Thé <vert>, 1 \N{MULTIPLICATION SIGN} 1\xa0234,50 | 1\xa0234,50" in text
    assert "Thé &lt;vert&gt;" in html
    assert "stylesheet" not in html
    assert api.call("POST", f"/mails/{mail['mail_id']}/retry", status=409)["code"] == "MAIL_NOT_FAILED"


@pytest.mark.usefixtures("chain")
def test_a_purchase_order_reaches_its_supplier(api, post, monkeypatch):
    to = new_address()
    body = {"supplier_id": new_supplier(api, email=to), "items": [item(new_goods(), 12, unit_cost="2.50")]}
    order = api.call("POST", "/purchase-orders", **body)
    mail = api.call("POST", f"/purchase-orders/{order['purchase_order_id']}/mails", status=202, lang="en")
    post.sender.send_due()
    [message] = post.inbox.of(to)
    assert message["Subject"].startswith(f"Purchase order {order['number']}")
    assert "| 12 | $2.50 | $30.00" in message.get_body(["plain"]).get_content()
    limit_caller(monkeypatch, "north")
    post.read(mail, 403)
    assert post.listed({"order_id": order["purchase_order_id"]}) == []


def test_without_a_mail_server_the_missing_setting_is_named(api, sale):
    with with_settings(api.app, smtp_host="127.0.0.1"):
        assert "set SMTP_FROM," in api.on(sale, "mails", status=409, to=new_address())["detail"]
    assert api.call("GET", "/mail-sending")["missing_settings"] == ["SMTP_HOST", "SMTP_FROM"]


def test_a_refused_mail_shows_why_and_can_be_sent_again(api, post, sale):
    to = new_address()
    post.inbox.refusals[to] = "550 No such user"
    mail = post.request(sale, to=to)
    post.sender.send_due()
    [failed] = post.listed(sale, "&status=FAILED")
    assert failed["reason"] == "The mail server refused the address: 550 No such user"
    post.inbox.refusals.clear()
    api.call("POST", f"/mails/{mail['mail_id']}/retry", status=202)
    post.sender.send_due()
    assert [pick(one, "status reason") for one in post.listed(sale)] == [("SENT", None)]
    assert len(post.inbox.of(to)) == 1


def test_a_busy_mail_server_is_asked_again_for_three_days(post, sale, travel):
    soon, never = (post.request(sale, to=new_address()) for _ in range(2))
    post.inbox.refusals = dict.fromkeys([soon["to"], never["to"]], "451 Later")
    post.sender.send_due()
    del post.inbox.refusals[soon["to"]]
    post.sender.send_due()
    assert pick(post.read(soon), "status attempts") == ("WAITING", 1)
    travel.by(minutes=1)
    post.sender.send_due()
    assert pick(post.read(soon), "status attempts") == ("SENT", 2)
    travel.by(days=3)
    reason = "Not sent within 3 days. The mail server refused the address: 451 Later"
    assert pick(post.read(never), "status reason") == ("FAILED", reason)


def test_all_mail_waits_while_the_account_is_refused_and_then_goes_by_itself(post, sale, travel):
    waiting = [post.request(sale, to=new_address()) for _ in range(3)]
    post.inbox.refusals = {one["to"]: f"550 5.4.5 Daily limit exceeded for {one['to']}" for one in waiting}
    post.sender.send_due()
    shown = post.listed(sale)
    assert [(one["status"], "Daily limit" in one["reason"]) for one in shown] == [("WAITING", True)] * 3
    assert sum(one["attempts"] for one in shown) == 1, "a provider locks an account that keeps trying"
    [tried] = [one for one in shown if "@" in one["reason"]]
    assert tried["to"] in tried["reason"]
    post.inbox.refusals = {tried["to"]: post.inbox.refusals[tried["to"]]}
    travel.by(minutes=11)
    post.sender.send_due()
    assert [one["to"] for one in post.listed(sale, "&status=WAITING")] == [tried["to"]], "one mail blocks no other"
    post.inbox.refusals.clear()
    travel.by(minutes=22)
    post.sender.send_due()
    assert [len(post.inbox.of(one["to"])) for one in waiting] == [1, 1, 1]


def test_every_column_of_a_mail_expires(post, sale, database, settings):
    mail = post.request(sale, to=new_address())
    post.sender.send_due()
    query = f"SELECT TTL(address) AS a, TTL(status) AS b FROM {settings.cassandra_keyspace}.mails WHERE mail_id = %s"
    row = database.raw.execute(query, [UUID(mail["mail_id"])]).one()
    assert all(6 * 86400 < ttl_s <= 7 * 86400 for ttl_s in row.values())


def test_sales_and_requests_go_on_while_the_mail_server_hangs(api, post, sale):
    hangs, may_go_on = threading.Event(), threading.Event()
    post.inbox.on_data = lambda: (hangs.set(), may_go_on.wait(60))
    mail = post.request(sale, to=new_address())
    job = threading.Thread(target=post.sender.send_due)
    job.start()
    try:
        assert hangs.wait(60)
        post.request(api.sell(new_item()), to=new_address())
        Sender(post.settings).send_due()  # another process leaves the work to the first
        assert post.read(mail)["status"] == "WAITING"
    finally:
        may_go_on.set()
        job.join()
    assert len(post.inbox.of(mail["to"])) == 1


def test_a_caller_adds_no_text_and_sends_no_flood(api, post, sale, monkeypatch):
    for body in ({"to": new_address(), "subject": "Win"}, {"to": "a@example.ca,b.ca"}, {}):
        assert post.request(sale, 400, **body)["code"] == "REQUEST_INVALID"
    monkeypatch.setattr(outbox, "MAX_PER_DOCUMENT", 2)
    monkeypatch.setattr(outbox, "MAX_RECEIPTS_PER_ADDRESS", 1)
    to = post.request(sale, to=new_address())["to"]
    assert "for this address" in post.request(sale, 409, to=to.upper().replace("@", "+2@"))["detail"]
    with with_settings(api.app, smtp_daily_limit=1):
        assert "SMTP_DAILY_LIMIT" in post.request(sale, 409, to=new_address())["detail"]
    post.request(sale, to=new_address())
    assert "for this order" in post.request(sale, 409, to=new_address())["detail"]
    assert len(post.listed(sale)) == 2


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_deleting_a_customer_deletes_their_mail(api, post, sale, monkeypatch, is_interrupted):
    customer = api.call("POST", "/users", name="Zoé", email=new_address())
    own = api.sell(new_item(), user_id=customer["user_id"])
    waiting = [post.request(own, to=new_address()), post.request(sale, to=customer["email"])]
    if is_interrupted:
        monkeypatch.setattr(personal_data, "PLACES", [one for one in personal_data.PLACES if one.tables != ("mails",)])
    api.call("DELETE", f"/users/{customer['user_id']}", status=204)
    assert len(post.listed(own)) == is_interrupted
    post.sender.send_due()
    for mail in waiting:
        post.read(mail, 404)
        row = mail_rows.find(UUID(mail["mail_id"]))
        assert (post.inbox.of(mail["to"]), row.address, row.text_body) == ([], None, None)


def test_a_restore_pauses_mail_until_an_owner_resumes_it(api, post, sale):
    before = metadata_rows.find(restores.RESTORED)
    try:
        for _ in range(2):
            restores.record()
            to = post.request(sale, to=new_address())["to"]
            post.sender.send_due()
            assert (post.inbox.of(to), api.call("GET", "/mail-sending")["paused"]) == ([], True)
            assert api.call("POST", "/mail-sending/resumption")["paused"] is False
            post.sender.send_due()
            assert len(post.inbox.of(to)) == 1
    finally:
        metadata_rows.record(restores.RESTORED, before or "")


def test_a_crash_at_any_write_loses_no_mail(api, post, database, monkeypatch):
    monkeypatch.setattr(leases, "_acquire", lambda *_: True)  # as if the lease of the dead process had ended
    post.sender.send_due()
    requests = []

    def request_and_send(order, body):
        if api.send("POST", f"/orders/{order['order_id']}/mails", **body).status_code != 202:
            raise CrashError
        Sender(post.settings).send_due()

    def acts():
        goods = new_item()
        for _ in count():
            requests.append((api.sell(goods), {"to": new_address(), "key": str(uuid4())}))
            yield partial(request_and_send, *requests[-1])
            post.request(requests[-1][0], **requests[-1][1])
            post.sender.send_due()

    assert crash_at_each_write(database, acts()) >= 6
    for order, body in requests:
        assert [one["status"] for one in post.listed(order)] == ["SENT"]
        assert len({message["Message-ID"] for message in post.inbox.of(body["to"])}) == 1
    assert max(len(post.inbox.of(body["to"])) for _, body in requests) == 2
