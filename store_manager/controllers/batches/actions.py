"""`/actions`: what people have sent in batches, and its undo. The use cases are in `store_manager.services.batches`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace
from flask_restx import fields as restx

from store_manager.controllers.batches.batch_inputs import BATCH_QUERY
from store_manager.controllers.batches.batches import ProblemField, outcome_field, require_undo_allowed
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.errors import BatchNotFound
from store_manager.http import vocabularies
from store_manager.http.access import may
from store_manager.http.fields import IdField, NestedOrNull, ObjectField, TextField, WholeField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.pagination import page_of
from store_manager.http.representations import Query, Representation, shown_fields
from store_manager.models import BatchLine, Product
from store_manager.models.batches import BALANCES, CUSTOMERS, PRODUCTS, LineOutcome
from store_manager.models.locations import ALL
from store_manager.services.access.roles import CLERK, MANAGER
from store_manager.services.batches import actions, runs, undos
from store_manager.services.shop import locations
from store_manager.utils import parallel

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

ns = Namespace("actions", description="Imports, deliveries and other changes that were sent in batches, and their undo")

_ACTION = Representation(
    "Action",
    {
        "action_id": IdField(attribute="first.batch_id", description="Its id, and its first batch's", required=True),
        **shown_fields(
            BatchLine,
            only=("kind", "reference", "note", "created_at", "created_by"),
            under="first",
            values={"kind": vocabularies.BATCH_KIND},
        ),
        "undone": TextField(
            description="How many of its lines are undone; null if nobody has tried. Beyond "
            f"{actions.MAX_CHECKED_BATCHES} batches, a finished undo is `unchecked`",
            limits={"enum": list(actions.Undone)},
            required=True,
            nullable=True,
            example=None,
        ),
    },
)
_PAGE = page_of("ActionPage", "actions", _ACTION)
_PRODUCT = Representation(
    "UndoProduct", shown_fields(Product, only=("product_id", "sku", "name", "options", "unit", "price_per"))
)
_LINE = Representation(
    "UndoLine",
    {
        "subject": TextField(
            description="What it is about",
            limits={"enum": list(undos.Subject)},
            required=True,
            example=undos.Subject.PRODUCT,
        ),
        "name": TextField(
            description="Its name or number; null for a gift card or an erased customer",
            required=True,
            nullable=True,
            example="Gamer mouse",
        ),
        "product": NestedOrNull(_PRODUCT.model, required=True, description="The product, if it is about one"),
        **shown_fields(BatchLine, only=("user_id",)),
        "location": LocationField("The location that the line names; otherwise `main`", required=True),
        "from": ObjectField(
            attribute="present",
            description="The fields that the action has set. A preview has the units of now. Customers have no values",
            required=True,
            example={"quantity": 42},
        ),
        "to": ObjectField(
            attribute="former",
            description="What they go back to; null if the undo removes what the action has created",
            required=True,
            nullable=True,
            example={"quantity": 12},
        ),
        "outcome": outcome_field(
            "The outcome of undoing it. In a preview, a line that is undone already is `unchanged`",
            *(LineOutcome.CHANGED, LineOutcome.UNCHANGED, LineOutcome.REFUSED, LineOutcome.UNKNOWN),
            example=LineOutcome.CHANGED,
        ),
        "problem": ProblemField(description="Why it is refused", required=True, nullable=True),
    },
)
_UNDO = Representation(
    "Undo",
    {
        "action_id": IdField(description="The action's id", required=True),
        "lines": restx.List(restx.Nested(_LINE.model), required=True, description="The lines that had an effect"),
        "batches": WholeField(description="How many batches the action has", required=True, example=1),
        "left": WholeField(description="How many of them are yet to come", required=True, example=0),
        "next": TextField(
            description="The `cursor` for the rest; null at the end. It repeats a batch that has `unknown` lines",
            required=True,
            nullable=True,
        ),
    },
)
_QUERY = Query(
    "UndoQuery",
    {
        "cursor": TextField(
            description="The `next` value of the previous response", limits={"minLength": 1, "maxLength": 500}
        )
    },
)
_ID = path_id("action_id", "The action's id, or that of any of its batches")

_GUARDED_KINDS = {BALANCES: "batch_balances", CUSTOMERS: "batch_balances", PRODUCTS: "restore_product"}
"""The operation that `require_undo_allowed` may ask for, by the kind of the batch."""


def _require_all_allowed(heads: list[BatchLine]) -> None:
    """Raise before the first change if the caller may not undo one of these batches."""
    is_limited = not locations.is_allowed(ALL)
    in_doubt = [
        head.batch_id for head in heads if is_limited or not may(_GUARDED_KINDS.get(head.kind, "take_back_batch"))
    ]
    for _, batch in parallel.read_each(runs.get, in_doubt):
        require_undo_allowed(batch)


@ns.route("")
class Actions(StoreResource):
    """The collection of actions."""

    @endpoint(
        ns, "list_actions", {200: Answer("A page of actions", _PAGE)}, query=BATCH_QUERY, needs=CLERK, reads=READS_OTHER
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List actions, newest first: all, or those with a reference.

        An action is one batch, and the further ones that name it as their `action_id`. Several actions can have the
        same reference. They are kept for 400 days. A caller who is limited to locations gets only theirs.
        """
        return answer(_PAGE, actions.find_page(**query))


@ns.route("/<action_id>/undo")
@ns.doc(params=_ID)
class ActionUndo(StoreResource):
    """The preview of an undo."""

    @endpoint(
        ns,
        "preview_undo",
        {200: Answer("What would become of each line", _UNDO)},
        query=_QUERY,
        needs=MANAGER,
        refuses=(BatchNotFound,),
        reads=READS_OTHER,
    )
    def get(self, action_id: UUID, query: dict[str, Any]) -> Response:
        """See what an undo would change, and what it would refuse.

        A large action takes several requests. Each batch is compared with the store as it is now.
        """
        return answer(_UNDO, undos.preview(actions.list_batches(action_id), query["cursor"], require_undo_allowed))


@ns.route("/<action_id>")
@ns.doc(params=_ID)
class OneAction(StoreResource):
    """One action."""

    @endpoint(
        ns,
        "undo_action",
        {207: Answer("The outcome of each line", _UNDO)},
        query=_QUERY,
        needs=MANAGER,
        refuses=(BatchNotFound,),
    )
    def delete(self, action_id: UUID, query: dict[str, Any]) -> Response:
        """Undo an import, a delivery or another action, with all its batches.

        Each batch is undone as by `DELETE /batches/{batch_id}`, newest first. Send the request again with `next` as its
        `cursor`, until that is null. A repeated request undoes nothing twice, and tries the refused lines again.
        """
        heads = actions.list_batches(action_id)
        if query["cursor"] is None and len(heads) > 1:
            _require_all_allowed(heads)
        return answer(_UNDO, undos.undo(heads, query["cursor"], require_undo_allowed), status=207)
