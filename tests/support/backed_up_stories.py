"""Takes stories through the general checks: the audit, incremental backups, and their restore."""

from contextlib import contextmanager
from dataclasses import replace

from store_manager.models.locations import MAIN
from store_manager.services.system import store_id
from tests.support import audits, backups, effect_operations
from tests.support.database.keyspaces import spare_keyspace
from tests.support.effects import Call
from tests.support.effects.shop import Shop
from tests.support.effects.till_records import restored_till
from tests.support.faults.cases import CASES, OPERATIONS, Special
from tests.support.increments import SECRET, Chain
from tests.support.shop.locations import NORTH
from tests.support.shop.tills import TillClient
from tests.support.sums import assert_reports_agree

COMPARED_AFTER_RESTORE = (*backups.SOURCES, "consignments", "batches", "invoices", "suppliers")

ALL_DAYS = "from=2000-01-01&to=2099-12-31"

AFTER_A_RESTORE = (
    "delete_webhook",
    "resume_webhook",
    "resume_mail",
    "upload_till_records",
    "apply_till_records",
    "waive_till",
)
"""These stories come first. They begin with a restore, whose full backup would hide what increments have missed."""


@contextmanager
def checked_chain(database, settings, cassandra, folder):
    """Yield a chain of backups. After the block, the audit must find nothing, and the chain must restore the store."""
    chain = Chain(database, settings, folder)
    store_id.read_id()  # as a server's start does
    chain.save()
    yield chain
    differences = _without_outdated_terms(chain.compare())
    assert differences == {}, f"the increments differ from a full backup: {differences}"
    findings = audits.find_wrong()
    assert findings == [], findings
    key = folder / "key"
    key.write_text(SECRET)
    with spare_keyspace(database, settings, cassandra) as restored:
        assert "Audit: 0 wrong" in backups.run(restored, "restore", folder, "--key", key, "--yes")
        stored = backups.dump(database, settings, COMPARED_AFTER_RESTORE)
        assert backups.dump(database, restored, COMPARED_AFTER_RESTORE) == stored


def _without_outdated_terms(differences):
    """The index of orders may keep a term that an order has lost, because a search checks the order itself."""
    wrong_terms = [row for row in differences.pop("order_search_terms", []) if not row.endswith(" instead of None")]
    return differences | ({"order_search_terms": wrong_terms} if wrong_terms else {})


class Branch(Shop):
    """A shop whose requests go to `north`, unless they name a till or a location."""

    home, other_location = NORTH, MAIN

    def send(self, method, url, body=None, **options):
        return super().send(method, *self.locate(method, url, body), **options)

    def locate(self, method, url, body):
        """Return the URL and the body of a request, with the location wherever its operation takes one."""
        fields = effect_operations.find_fields(method, url)
        is_located = "location=" in url or (isinstance(body, dict) and {"till", "location"} & body.keys())
        if is_located:
            return url, body
        if "?location" in fields:
            return f"{url}{'&' if '?' in url else '?'}location={self.home}", body
        if "location" in fields:
            return url, {"location": self.home} | (body or {})
        if "lines.location" in fields:
            return url, body | {"lines": [self._locate_line(url, line) for line in body["lines"]]}
        return url, body

    def _locate_line(self, url, line):
        is_product_without_stock = url == "/batches/products" and not {"quantity", "initial_quantity"} & line.keys()
        return line if is_product_without_stock else {"location": self.home} | line


def tell_cases(app, chain, names):
    """Tell these cases of the fault sweep in one store, each with a backup between its preparation and its request.

    So the request alone must tell the next increment what it wrote.
    """
    for name in (name for name in AFTER_A_RESTORE if name in names):
        with Branch(app.test_client()) as shop:
            _send(shop, name, _prepare(name, shop))
    chain.save()

    # An increment takes a second, so the cases that change nothing for the others share the last one.
    waiting = []
    for name in (name for name in names if name not in AFTER_A_RESTORE):
        with Branch(app.test_client()) as shop:
            call = _prepare(name, shop)
            if shop.has_changes_to_undo:
                save_increment(chain)
                _send(shop, name, call)
            else:
                waiting.append((shop, name, call))
    save_increment(chain)
    for shop, name, call in waiting:
        _send(shop, name, call)
    assert_reports_agree(TillClient(app), ALL_DAYS)


def save_increment(chain):
    assert chain.save(), "a full backup would hide what the increments have missed"


def _prepare(name, shop):
    case = OWN_CASES.get(name, CASES[name])
    return Special(**vars(effect_operations.prepare(case, shop)[0]))


def _upload_records(shop):
    till = restored_till(shop)
    sale = {"till": till, "items": [{"product_id": shop.product(9), "quantity": 2}], "payments": [{"method": "CASH"}]}
    records = shop.send("POST", "/sales", sale, headers={"Till-Records": "true"})["till_records"]
    return Call("/restore/uploads", {"till": till, "records": records})


def _apply_records(shop):
    upload = _upload_records(shop)
    shop.send("POST", upload.url, upload.body)
    shop.send("POST", "/restore/waivers", {"till": upload.body["till"]})
    return Call("/restore/applications")


def _return_elsewhere(shop):
    call = CASES["return_items"](shop)
    return replace(call, body=call.body | {"location": shop.other_location})


OWN_CASES = {
    "return_items": _return_elsewhere,
    # In the sweep, these two begin with the loss of writes, which only its own server can play.
    "upload_till_records": _upload_records,
    "apply_till_records": _apply_records,
}


def _send(shop, name, call):
    method = OPERATIONS[name.partition("-")[0]].method
    url, body = shop.locate(method, call.url, call.body)
    response = effect_operations.send_call(shop.client, method, replace(call, url=url, body=body))
    refusal = response.json["code"] if response.status_code >= 400 else None
    assert refusal == call.refused, f"{name}: {response.text}"
    if url.startswith("/batches/"):
        assert [line for line in response.json["lines"] if line["outcome"] in ("refused", "unknown")] == [], name
