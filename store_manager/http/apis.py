"""The API as a whole: its namespaces, its Swagger and OpenAPI documents, the Swagger page and the start page."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import orjson
from flask import Flask, Response, render_template, request, url_for
from flask_restx import Api

from store_manager import __version__
from store_manager.errors import field_error
from store_manager.http import compression, groups, openapi
from store_manager.http.access import SCHEME
from store_manager.http.html import Page
from store_manager.http.operations import list_common_codes

if TYPE_CHECKING:
    from collections.abc import Iterable

    from flask_restx import Namespace

DESCRIPTION = """\
The products, stock, orders, payments and customers of a store on Apache Cassandra.

**Make a first sale.** Open each step, press *Try it out*, paste the body, and press *Execute*. If the store has access
keys, first enter one under *Authorize*.

1. Create a product: [POST /products](#/products/create_product) with
   `{"sku": "FIRST-1", "name": "Green tea", "price": "5"}`. Copy the `product_id` of the response.
2. Put ten on the shelf: [PUT /stocks/{product_id}](#/stocks/count_stock) with `{"quantity": 10}`.
3. Sell two, with that id for PRODUCT_ID: [POST /sales](#/sales/make_sale) with
   `{"items": [{"product_id": "PRODUCT_ID", "quantity": 2}], "payments": [{"method": "CARD"}]}`.
4. See that eight are left: [GET /stocks/{product_id}](#/stocks/get_stock).

On a new `make run`, the prefilled ids are those of the sample's mouse and customer. Paste the id of an order yourself.

A *sale* is paid and handed over at once. An *order* reserves the goods, and is paid and handed over later.

Errors are `application/problem+json` with a stable `code`. Ids are UUIDs, times are UTC, amounts of money are decimal
strings.

[Watch your data on the ring](ring): see which nodes hold a product, and which of them respond.
"""

PAGE_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)
"""The Swagger page may load only its own files. Swagger UI adds inline styles."""

START = Page("start")
"""The page at `/`, which leads people where they want to go."""

DOCUMENTS = ("specs", "openapi")
"""The endpoints of `/swagger.json` and `/openapi.json`."""

PATH_ITEM_ORDER = ("parameters", "get", "post", "put", "patch", "delete", "head", "options")
"""The order of a path's entries. Flask keeps a resource's methods in a set, whose order differs between processes."""

AUTHORIZATIONS = {
    SCHEME: {
        "type": "apiKey",
        "in": "header",
        "name": "Authorization",
        "description": "`Bearer`, a space and an access key. Not needed on a store without keys",
    }
}


class StoreApi(Api):
    """A Flask-RESTX API that leaves errors to the application's error handler."""

    def error_router(self, original_handler: Any, e: Exception) -> Any:
        """Let Flask handle every error: Flask-RESTX would replace the bodies and suggest other routes."""
        return original_handler(e)

    @property
    def __schema__(self) -> dict[str, Any]:
        """The Swagger document, with the path under which a proxy offers the API to this caller."""
        document = super().__schema__
        paths = {path: _sort_methods(item) for path, item in document["paths"].items()}
        _declare_files(paths)
        base_path = self.base_path.rstrip("/") or "/"
        return {
            **document,
            "basePath": base_path,
            "paths": paths,
            "definitions": dict(sorted(document["definitions"].items())),  # they were found in the methods' order
            "x-tagGroups": groups.group(document["tags"]),
        }

    def render_root(self) -> Response:
        """Serve the start page at `/`. Programs find the Swagger document by its `Link` header."""
        page = START.respond()
        page.headers["Link"] = f'<{url_for("specs")}>; rel="service-desc", <{url_for("doc")}>; rel="service-doc"'
        return page


def _sort_methods(item: dict[str, Any]) -> dict[str, Any]:
    return {name: item[name] for name in sorted(item, key=PATH_ITEM_ORDER.index)}


def _declare_files(paths: dict[str, Any]) -> None:
    """Give the operations that take a file their media type: Flask-RESTX documents every body as JSON."""
    for operation in (one for item in paths.values() for method, one in item.items() if method != "parameters"):
        if any(one.get("schema", {}).get("format") == "binary" for one in operation.get("parameters", ())):
            operation["consumes"] = ["application/octet-stream"]


def register(app: Flask, namespaces: Iterable[Namespace]) -> StoreApi:
    """Register these namespaces, the Swagger document, the Swagger page and the start page on the application."""
    app.config["RESTX_MASK_SWAGGER"] = False  # each contract documents `X-Fields` itself
    app.config["RESTX_INCLUDE_ALL_MODELS"] = True  # no operation takes or returns the message of a webhook
    app.url_map.strict_slashes = False  # `/products/` is `/products`
    api = StoreApi(
        app,
        version=__version__,
        title="Store Manager",
        description=DESCRIPTION,
        license="MIT",
        doc="/swagger",
        authorizations=AUTHORIZATIONS,
    )
    api.error_handlers.clear()  # they belong to the parsers of Flask-RESTX, which are not used here
    api.representation("application/json")(_write_json)
    api.documentation(_show_page)
    for namespace in namespaces:
        api.add_namespace(namespace)
    app.add_url_rule("/openapi.json", "openapi", lambda: _write_openapi(api))
    return api


def _write_openapi(api: StoreApi) -> Response:
    enums = request.args.get("enums")
    if enums not in (None, "closed"):
        raise field_error("enums", "must be closed, or left out")
    return _write_json(openapi.convert(api.__schema__, closes_enums=enums is not None), 200)


def _write_json(data: Any, status: int, headers: dict[str, str] | None = None) -> Response:
    response = Response(orjson.dumps(data), status=status, headers=headers, mimetype="application/json")
    return compression.compress(response) if request.endpoint in DOCUMENTS else response


def _show_page() -> Response:
    page = Response(render_template("swagger.html", common_codes=list_common_codes()), mimetype="text/html")
    page.headers["Content-Security-Policy"] = PAGE_POLICY
    return page
