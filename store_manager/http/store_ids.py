"""The header `Store-Id`, by which a till makes sure that only its own store carries out its requests."""

from __future__ import annotations

from typing import TYPE_CHECKING

from flask import after_this_request

from store_manager.errors import DatabaseUnavailable, SchemaBehind, WrongStore
from store_manager.services.system import store_id as store_ids

if TYPE_CHECKING:
    from flask import Response

    from store_manager.http.contexts import StoreContext

HEADER, ENVIRON_KEY = "Store-Id", "HTTP_STORE_ID"

ANY = "*"
"""The value that only asks for the store's id."""


def check(context: StoreContext, wanted: str) -> None:
    """Name this store in the response. Raises `WrongStore` unless it is the wanted one, and if that can't be known."""
    try:
        context.connector.require()
    except DatabaseUnavailable, SchemaBehind:
        if wanted == ANY:
            return
        raise
    store_id = store_ids.get_id()

    @after_this_request
    def name_store(response: Response) -> Response:
        response.headers[HEADER] = store_id
        return response

    if wanted.lower() not in (ANY, store_id):
        raise WrongStore("This request is meant for another store than the one at this address.")
