"""A managed installation grows to three machines on loopback while it sells, and then sells without the first.

It needs both cores of a small machine, so `make test-all` and `.ci/run` run it alone.
"""

import pytest

from tests.support.hosting.grown_shop import Computer, opened

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(1200)]


def test_a_selling_shop_grows_to_three_machines_and_sells_without_the_first(tmp_path):
    first, second, third = (Computer(tmp_path / f"machine{number}", f"127.0.{110 + number}.1") for number in (1, 2, 3))
    with opened(first) as shop:
        shop.set_up()
        shop.create_key(first)
        # At its end, this block holds every response against what the two remaining machines have stored.
        with shop.selling():
            shop.await_sales()
            shop.join(second, shop.invite(first))
            shop.wait(lambda: shop.summarize(first) == (2, 2, 0), "the second machine waits")
            shop.join(third, shop.invite(second))
            sales_before_the_copying = len(shop.sold)
            shop.await_protection(first, second, third)
            assert len(shop.sold) > sales_before_the_copying

            shop.target = second
            shop.await_sales()
            with shop.without_failure():
                first.kill()
                shop.wait(lambda: shop.summarize(second) == (3, 2, 0), "the loss is seen")
        shop.require_clean_audit(third)
