"""A store with an owner's key and the keys of web shops, for tests of the API."""

from contextlib import contextmanager

from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys
from tests.support.shop.staff import reopen
from tests.support.shop.tills import TillClient


class KeyClient(TillClient):
    """Calls the API with a new access key."""

    def __init__(self, app, name, role, till=None):
        super().__init__(app, till)
        self.secret = keys.create(name, role).secret
        app.extensions[EXTENSION].keys.read()

    def _open(self, method, path, body, **headers):
        return super()._open(method, path, body, Authorization=f"Bearer {self.secret}", **headers)


@contextmanager
def closed_store(app, till=None):
    """Give the client of the owner, Marigold. Afterwards the store has no keys again."""
    try:
        yield KeyClient(app, "Marigold", "owner", till)
    finally:
        reopen(app)
