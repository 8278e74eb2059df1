"""Checks whether a store kept its promises to clients while servers and nodes failed, as Jepsen does for databases.

Many clients shop over HTTP at the same time and record every request with what became of it: this is the history. At
the end, the stocks, the ledgers and the orders that the store holds are added to it. The checker then looks for one
order of events that explains all of this: nothing acknowledged is missing, nothing refused has happened, no stock is
sold twice, and no read is older than what somebody had been told before. Each contradiction is reported as the breach
of a rule (`checks.Rule`). Cashiers sell, refund and close shifts meanwhile: no cent may be lost or doubled, no receipt
number skipped, and no gift card overspent (`money_checks.MoneyRule`). Clerks transfer and buy goods, and an importer
creates products: no unit may be lost or doubled, and all have the average cost (`goods_checks.GoodsRule`).

`make chaos` produces a history and checks it. To check a recorded one again:

    python -m benchmarks.histories .lab/chaos-run/history.jsonl

It prints each breach, and exits with status 1 if there are any.

- `clients`, `shoppers`, `cashiers`, `stockrooms` and `final_states` produce a history, `histories` writes and reads it;
- `indexes` sorts it by product and by order, `checks`, `money_checks` and `goods_checks` hold it against the rules;
- `invoicers` and `stocktakers` check their own work at the end of `make chaos`. It is not in the recorded history.

`tests/tools/benchmarks/test_checks.py` and `tests/integration/maintenance/test_planted_bugs.py` plant errors, each of
which the checker must find.
"""
