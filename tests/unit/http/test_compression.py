"""Large responses and the pages' files are compressed for callers that ask, unless they could hold a secret."""

import gzip
import os
from unittest.mock import Mock
from uuid import uuid4

import pytest
from flask import Flask
from flask_restx import fields as restx

from store_manager.dao import webhooks as webhook_rows
from store_manager.http import compression
from store_manager.http.fields import FlagField, ObjectField, TextField
from store_manager.http.representations import Representation
from store_manager.http.secret_fields import may_hold_secret
from store_manager.models import Product, Webhook
from store_manager.services.catalogue import products
from store_manager.services.requests.paging import Page
from store_manager.services.system import restores
from tests.support.mocked_services import PRODUCT, serve
from tests.support.shipped import NAMESPACES

GZIP = {"Accept-Encoding": "gzip"}
LIST = "/products?limit=100"
SCRIPT = "/static/ui/api.js"


@pytest.fixture
def _many_products(monkeypatch):
    rows = [Product(**vars(PRODUCT) | {"product_id": uuid4(), "name": f"Thé nº {number}"}) for number in range(100)]
    serve(monkeypatch, products, "find_page", Page(rows, None))


pytestmark = pytest.mark.usefixtures("_many_products")


@pytest.mark.parametrize(
    ("path", "headers"),
    [
        (LIST, {}),
        ("/products", {"Accept": "text/csv"}),
        *((path, {}) for path in ("/swagger.json", "/openapi.json", "/counter?lang=fr", "/counter-worker.js")),
        *((path, {}) for path in (SCRIPT, "/static/ui/ui.css", "/swaggerui/swagger-ui.css")),
    ],
)
def test_a_caller_who_asks_gets_the_same_content_in_fewer_bytes(client, path, headers):
    plain, packed = client.get(path, headers=headers), client.get(path, headers=headers | GZIP)
    assert (plain.content_encoding, packed.content_encoding) == (None, "gzip")
    assert gzip.decompress(packed.data) == plain.data
    assert packed.content_length == len(packed.data) < len(plain.data) * 0.6
    for name in ("Content-Type", "Cache-Control", "Content-Security-Policy", "Vary"):
        assert packed.headers[name] == plain.headers[name]
    assert "Accept-Encoding" in plain.vary

    head = client.head(path, headers=headers | GZIP)
    assert (head.data, head.content_encoding, head.content_length) == (b"", "gzip", packed.content_length)


@pytest.mark.parametrize("path", [LIST, SCRIPT])
@pytest.mark.parametrize(
    ("accepted", "encoding"),
    [
        *((text, "gzip") for text in ("gzip, deflate, br, zstd", "GZip", "*", "br, gzip;q=0.1", "identity;q=0, *")),
        *((text, None) for text in ("", "identity", "br", "gzip;q=0", "*, gzip;q=0", "*;q=0", "gzip;q=0.5, identity")),
        ("gzip;q=much", None),
    ],
)
def test_the_caller_chooses_the_encoding(client, path, accepted, encoding):
    response = client.get(path, headers={"Accept-Encoding": accepted})
    assert (response.status_code, response.content_encoding) == (200, encoding)


def test_a_page_of_products_shrinks_to_a_fifth_and_its_etag_serves_both_encodings(client):
    plain, packed = client.get(LIST), client.get(LIST, headers=GZIP)
    assert len(packed.data) <= len(plain.data) / 5
    assert packed.headers["ETag"] == plain.headers["ETag"]
    same = client.get(LIST, headers=GZIP | {"If-None-Match": packed.headers["ETag"]})
    assert (same.status_code, same.data, same.content_encoding) == (304, b"", None)
    assert same.headers.getlist("Vary") == ["Accept, X-Fields, Accept-Encoding"]


def test_a_small_response_stays_plain(client):
    products.find_page.return_value = Page([PRODUCT], None)
    assert client.get(LIST, headers=GZIP).json["products"][0]["sku"] == "A"


def test_a_large_resource_with_a_version_stays_plain_and_keeps_its_etag_for_if_match(client, monkeypatch):
    serve(monkeypatch, products, "get", Product(**vars(PRODUCT) | {"description": "茶" * 4000}))
    response = client.get(f"/products/{PRODUCT.product_id}", headers=GZIP)
    assert len(response.data) > compression.MIN_BYTES
    assert (response.content_encoding, response.headers["ETag"]) == (None, '"3"')


def test_each_encoding_of_a_file_has_its_own_etag(client):
    plain, packed = client.get(SCRIPT).headers["ETag"], client.get(SCRIPT, headers=GZIP).headers["ETag"]
    same = client.get(SCRIPT, headers=GZIP | {"If-None-Match": packed})
    assert (same.status_code, same.data, same.headers["ETag"]) == (304, b"", packed)
    assert "Accept-Encoding" in same.vary
    assert client.get(SCRIPT, headers={"If-None-Match": plain}).status_code == 304
    assert client.get(SCRIPT, headers={"If-None-Match": packed}).status_code == 200


def test_a_range_is_one_of_the_plain_file_and_never_continues_a_compressed_one(client):
    plain, packed = client.get(SCRIPT), client.get(SCRIPT, headers=GZIP)
    part = client.get(SCRIPT, headers=GZIP | {"Range": "bytes=10-19"})
    assert (part.status_code, part.content_encoding, part.data) == (206, None, plain.data[10:20])
    assert "Accept-Ranges" not in packed.headers
    resumed = client.get(SCRIPT, headers=GZIP | {"Range": "bytes=10-", "If-Range": packed.headers["ETag"]})
    assert (resumed.status_code, resumed.data) == (200, plain.data)


@pytest.mark.parametrize("name", ["none.js", "ui", "../templates/app.html", "../texts/ring.en.json", "x" * 300 + ".js"])
def test_what_is_no_static_file_is_not_found(client, name):
    assert client.get(f"/static/{name}", headers=GZIP).status_code == 404


def test_a_file_is_compressed_once_and_again_when_it_has_changed(tmp_path, monkeypatch):
    app = Flask(__name__, static_folder=tmp_path, static_url_path="/static")
    compression.install(app)
    monkeypatch.setattr(gzip, "compress", Mock(wraps=gzip.compress))
    for modified_s, text in ((1, b"old();" * 200), (2, b"new();" * 200)):
        (tmp_path / "page.js").write_bytes(text)
        os.utime(tmp_path / "page.js", (modified_s, modified_s))
        for _ in range(2):
            assert gzip.decompress(app.test_client().get("/static/page.js", headers=GZIP).data) == text
    assert gzip.compress.call_count == 2


def test_a_page_with_its_texts_is_compressed_once(client, monkeypatch):
    first = client.get("/office", headers=GZIP)
    monkeypatch.setattr(gzip, "compress", None)
    assert client.get("/office", headers=GZIP).data == first.data


def test_a_large_response_with_a_secret_stays_plain(client, monkeypatch):
    row = Webhook(webhook_id=uuid4(), url="https://hooks.example/T0/s3cret", created_at=PRODUCT.created_at)
    serve(monkeypatch, webhook_rows, "list_all", [row] * 100)
    serve(monkeypatch, restores, "find_time", None)
    response = client.get("/webhooks", headers=GZIP)
    assert len(response.data) > compression.MIN_BYTES
    assert (response.content_encoding, response.json["webhooks"][0]["url"]) == (None, row.url)


def test_only_reads_are_compressed_and_these_are_not():
    """If a read without a secret appears here, list its field in `PUBLIC_FIELDS`."""
    contracts = [
        (method.lower(), getattr(route.resource, method.lower()).contract)
        for namespace in NAMESPACES
        for route in namespace.resources
        for method in route.resource.methods
    ]
    assert all(may_hold_secret(method, one.representations) for method, one in contracts if method != "get")
    reads = [one for method, one in contracts if method == "get" and one.representations]
    assert {one.name for one in reads if may_hold_secret("get", one.representations)} == {
        *("list_webhooks", "get_webhook"),  # a URL may have a token
        *("list_promotions", "get_promotion", "list_quotes", "get_quote", "export_user"),  # unpublished codes
        "list_reduced_labels",  # a code gives a lower price
        *("get_batch", "preview_undo"),  # their lines have any fields
        # These are small, so nobody has listed their fields.
        *("get_shop", "list_presets", "get_cluster", "trace_product", "list_expiring_goods"),
        *("get_health", "get_health_check", "explain_problem"),
    }


def shows(**fields):
    """Return a response that has these fields deep inside."""
    entry = Representation("Entry", {"note": TextField(), **fields})
    return [Representation("Entries", {"entries": restx.List(restx.Nested(entry.model))})]


@pytest.mark.parametrize(
    "name",
    ["secret", "api_key", "refresh_token", "code", "recovery_codes", "pin", "url", "approval_id", "till_records"],
)
def test_a_new_field_that_is_named_like_a_secret_keeps_its_response_plain(name):
    assert may_hold_secret("get", shows(**{name: TextField()}))
    assert may_hold_secret("get", shows(**{name: restx.List(TextField())}))


def test_a_response_whose_fields_are_unknown_stays_plain_and_an_ordinary_one_does_not():
    assert may_hold_secret("get", [])
    assert may_hold_secret("get", shows(values=ObjectField()))
    assert not may_hold_secret("get", shows(barcode=TextField(), key_id=TextField(), needs_new_code=FlagField()))
