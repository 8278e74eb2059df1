"""The fault sweep: interrupts each writing operation at each write, and compares the store with an undisturbed run.

`cases` has the requests, `sweeps` the rules, and `half_states` their exceptions. `views` reads what a store shows.
`servers` runs the store repeatably, `wires` plays the faults, and `tables` returns to an earlier state of the database.
`tests/integration/http/test_field_effects.py` also uses that server.

A new writing endpoint joins the sweep with its first case in `tests/support/effects`. Put a missing case, or a further
situation, into `cases`. Only the `half_states` may remain. Parallel writes run in one fixed order, so a race needs its
own test.

In `make test-all`, the fault is a database that goes down. `make drill DRILLS=faults ARGS="-k cancel_order"` also plays
a refused write, a dying process, a lost response and a late write.

`tests/integration/maintenance/test_every_write.py` plays the same cases between incremental backups, and restores
these. All cases share one store there, so take their SKUs and names from `shop.word`.
"""
