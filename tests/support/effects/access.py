"""Access keys, links and sessions."""

from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys
from tests.support.effects import Call, case


def as_owner(shop):
    """Close the store until the end of the case, and return the headers of its owner."""
    held = shop.client.application.extensions[EXTENSION].keys

    @shop.callback
    def reopen():
        for key in keys.list_all():
            keys.remove(key)
        held.are_needed = False

    secret = shop.send("POST", "/keys", {"name": "Owner", "role": "owner"})["secret"]
    return {"Authorization": f"Bearer {secret}"}


@case("create_key")
def create_key(shop):
    vary = {"name": "Grace", "role": "viewer", "days": 7}
    return Call("/keys", {"name": "Ada", "role": "clerk"}, vary, read="/keys", headers=as_owner(shop))


@case("create_link")
def create_link(shop):
    vary = {"name": "Grace", "role": "viewer"}
    return Call("/keys/links", {"name": "Ada", "role": "clerk"}, vary, read="/keys", headers=as_owner(shop))


@case("sign_in")
def sign_in(shop):
    as_owner(shop)
    ada, grace = (keys.create_link(name, "clerk").secret for name in ("Ada", "Grace"))
    return Call("/session", {"code": ada}, {"code": grace}, read="/session", headers={"Origin": "http://localhost"})
