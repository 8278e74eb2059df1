"""A restored stocktake has its shelves and can be finished, also if it was booked while the backup ran."""

from uuid import UUID, uuid4

from store_manager.services.stocktakes import booking, shelves, stocktakes
from tests.support import backups
from tests.support.crashes import crash_in
from tests.support.database.keyspaces import spare_keyspace, used
from tests.support.increments import SECRET, Chain
from tests.support.shop.purchasing import held, item, new_goods
from tests.support.shop.stocktakes import Stocktake

ZEROING = booking.Choices(zero_uncounted=True)


def count_two_of_three(api):
    """Return a stocktake with a shelf, the id of that, and products that have 5 units: 4, 3 and none were counted."""
    category = uuid4().hex
    products = [new_goods(5, category=category) for _ in range(3)]
    stocktake = Stocktake(api, category=category)
    shelf = stocktake.count(item(products[0], 4), item(products[1], 3))
    return stocktake, UUID(shelf["shelf_id"]), products


def test_open_and_half_booked_stocktakes_are_finished_after_a_restore(api, database, settings, cassandra, tmp_path):
    chain = Chain(database, settings, tmp_path)
    counts = [count_two_of_three(api) for _ in range(4)]
    (_untouched, _, _), (corrected, shelf_id, products), (interrupted, _, _), (overtaking, _, _) = counts
    chain.save()
    api.call("PUT", f"{corrected.url}/shelves/{shelf_id}", items=[item(products[0], 4), item(products[2], 0)])
    corrected.count(item(products[1], 3))
    with crash_in(booking, "_add_outcomes"):
        booking.book(interrupted.id, ZEROING, None)
    assert chain.compare() == {}

    overtaking.count(item(counts[3][2][0], 0))  # so that the next increment has it

    def book_after_the_stocks(step, rows):
        if (step, rows) == ("orders", 0):
            overtaking.book(zero_uncounted=True)

    assert chain.save(book_after_the_stocks)
    (key := tmp_path / "key").write_text(SECRET)
    with spare_keyspace(database, settings, cassandra) as target:
        assert "Audit: 0 wrong" in backups.run(target, "restore", tmp_path, "--key", key, "--yes")
        with used(target):
            assert [stocktakes.get(one.id).status for one, _, _ in counts] == ["OPEN", "OPEN", "BOOKING", "OPEN"]
            assert [one.units.quantity for one in shelves.get(corrected.id, shelf_id).items] == [4, 0]
            for stocktake, _, goods in counts:
                assert booking.book(stocktake.id, ZEROING, None).status == "BOOKED"
                assert [held(product, "main")[0] for product in goods] == [4, 3, 0]


def test_a_booking_goes_past_the_batches_that_a_restore_has_kept(api):
    stocktake, _, products = count_two_of_three(api)
    before = stocktakes.get(stocktake.id)
    stocktake.book()
    booked = stocktakes.get(stocktake.id)
    stocktakes.change(booked, **{name: getattr(before, name) for name in ("status", "batches", "booked", "action_id")})

    stocktake.count(item(products[2], 1))
    stocktake.book()
    assert [held(product, "main")[0] for product in products] == [4, 3, 1]
    assert {one["product_id"] for one in stocktake.list("differences")} == set(products)
