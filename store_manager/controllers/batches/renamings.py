"""New names for categories, brands, tags and customer groups. See `store_manager.services.batches.renamings`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.controllers.catalogue.facets import NAMESPACES, max_length_of, name_field
from store_manager.controllers.customers.users import ns as users_ns
from store_manager.errors import Conflict, NotFound, UpgradeUnfinished
from store_manager.http.access import require_price_change
from store_manager.http.fields import FlagField
from store_manager.http.operations import Answer, StoreResource, answer, endpoint
from store_manager.http.representations import Input, Representation
from store_manager.http.shared_fields import text
from store_manager.models.shop import CUSTOMER_GROUP
from store_manager.models.users import MAX_GROUP_LENGTH
from store_manager.services.access.roles import MANAGER
from store_manager.services.batches import renamings
from store_manager.services.shop import facets
from store_manager.services.shop.former_names import Renaming

if TYPE_CHECKING:
    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey
    from store_manager.services.shop.facets import Facet

__all__ = ["NAMESPACES"]  # the namespaces of all calls on categories, brands and tags, these included

RENAMING = Representation(
    "Renaming",
    {
        "from": text("The former name", "Tea", attribute="former", required=True),
        "to": text(
            "The new name. A merger keeps the spelling that was in use. Null for a dissolved group",
            "Infusions",
            attribute="name",
            required=True,
            nullable=True,
        ),
        "finished": FlagField(
            attribute=lambda renaming: renaming.ended_at is not None,
            description="False while some products, customers or promotions still have the former name",
            required=True,
        ),
    },
)
_ANSWERS = {
    200: Answer("It is renamed", RENAMING),
    202: Answer("The servers do the rest. Repeat the request to learn when it is done", RENAMING),
}
_REFUSALS = (NotFound, Conflict, UpgradeUnfinished)
_MERGE = FlagField(description="True allows a name that is in use. Both then get the promotions of either")

GROUP_RENAMING = Input(
    "CustomerGroupRenaming",
    {
        "from": text("The group", "Trade", MAX_GROUP_LENGTH, required=True),
        "to": text("Its new name; null dissolves it", "Restaurants", MAX_GROUP_LENGTH, required=True, nullable=True),
        "merge": _MERGE,
    },
    example={"from": "Trade", "to": "Restaurants"},
)


def _rename(subject: str, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
    renaming = renamings.rename(Renaming(subject, body["from"], body["to"]), key, may_merge=bool(body.get("merge")))
    return answer(RENAMING, renaming, status=200 if renaming.ended_at else 202)


def _add_renamings(facet: Facet, former: str, name: str) -> None:
    """Add the endpoint that renames in a facet, with these names as its example."""
    body = Input(
        f"{facet.name.title()}Renaming",
        {
            "from": text(f"The {facet.name}", former, max_length_of(facet), required=True),
            "to": name_field(facet, "Its new name", name, required=True),
            "merge": _MERGE,
        },
        example={"from": former, "to": name},
    )

    def post(_self: StoreResource, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        return _rename(facet.name, body, key)

    post.__doc__ = (
        f"Rename a {facet.name} in its products and promotions.\n\nLetter case, accents and spaces in `from` make no "
        "difference. Its offers apply all the time, also to open orders and to products that are restored later. A "
        "repeated request changes nothing twice."
    )
    ns = NAMESPACES[facet]
    declared = endpoint(ns, f"rename_{facet.name}", _ANSWERS, body=body, needs=MANAGER, refuses=_REFUSALS)
    ns.add_resource(type(f"{facet.name.title()}Renamings", (StoreResource,), {"post": declared(post)}), "/renamings")


_add_renamings(facets.CATEGORY, "Tea", "Infusions")
_add_renamings(facets.BRAND, "Lumo", "Lumo Home")
_add_renamings(facets.TAG, "Fall", "Autumn")


@users_ns.route("/groups/renamings")
class GroupRenamings(StoreResource):
    """New names for customer groups."""

    @endpoint(users_ns, "rename_customer_group", _ANSWERS, body=GROUP_RENAMING, needs=MANAGER, refuses=_REFUSALS)
    def post(self, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Rename a group in its customers and promotions, or dissolve it.

        The customers have their prices all the time. A repeated request changes nothing twice.

        With `to` null, the customers get no group, and a promotion for this group alone ends.
        """
        require_price_change("rename a customer group")
        return _rename(CUSTOMER_GROUP, body, key)
