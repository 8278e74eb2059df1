"""The stateful test.

`machine` sends honest requests to the store, and `model` predicts each result. `clerk` tries to cheat, and `oracle`
judges what that has cost. `books` requires that the reports on stock value agree with each other.
`shelves` compares what the store offers with a real shelf. `shelf_stories` lets its staff work across a month's end,
and compares the accountant's page with what `accountant` predicts.
`order_wishes` plays the cells of `order_table`, and `order_stories` takes random ones. `order_shop` judges by
`order_model`. `money_stories` compares every report of money with what the witness of `money_model` has seen.

To add an endpoint:

- If it changes stock or money, add an action to `machine`, and its effect to `model` or `goods`.
- If it moves money, add an action to `money_actions` too.
- If it moves units, add an action to `shelves` too, and let that `tell` the accountant.
- If it changes an order, see `order_table`. A refusal must name the call that works instead, and the pages need its
  text in the area `refusals`.
- If the role `clerk` may call it, a test fails until a scheme of `clerk` uses it, or `MOVES_NOTHING` lists it.

The drills `stateful`, `stateful_clerk`, `stateful_books` and `stateful_orders` run longer. Races and faults
belong to `make chaos`.
"""

import pytest

_JUDGES = ("machine", "clerk", "oracle", "books", "shelves", "shelf_stories")
_JUDGES += ("order_shop", "order_stories", "order_wishes", "money_stories", "money_actions", "money_counter")
pytest.register_assert_rewrite(*(f"{__name__}.{name}" for name in _JUDGES))
