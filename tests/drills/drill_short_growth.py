"""A shop grows to three machines on loopback while it sells, and loses the first.

It is the quickest drill of the growth, and needs no root. Its clients retry: `three_machines` counts failed requests.
"""

import pytest

from store_manager.hosting.high_availability.join_codes import Code
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = pytest.mark.timeout(1800)


def test_a_selling_shop_grows_to_three_machines_and_then_does_without_the_first(tmp_path):
    first, second, third = (Computer(tmp_path / f"machine{one}", f"127.0.{100 + one}.1") for one in (1, 2, 3))
    with opened(first) as shop:
        shop.set_up()
        assert "no access key" in first.type("machines", "invite", status=1)
        shop.create_key(first)
        assert shop.summarize(first) == (1, 1, 0)
        with shop.selling():
            code = shop.invite(first)
            real = Code.parse(code)
            for wrong, reason in (
                (Code(real.address, real.fingerprint, bytes(10)), "wrong, used, or older"),
                (Code(real.address, bytes(14), real.secret), "did not make this code"),
            ):
                assert reason in second.type("setup", "--join", wrong, "--yes", status=1)
            assert "on the new machine" in first.type("setup", "--join", code, "--yes", status=1)
            assert second.list_files() == [".lab"]
            shop.join(second, code.lower())
            shop.wait(lambda: shop.summarize(first) == (2, 2, 0), "the second machine waits")
            shop.join(third, shop.invite(second))
            shop.await_protection(first, second, third)
            shop.target = second
            first.kill()
            shop.wait(lambda: shop.summarize(second) == (3, 2, 0), "the loss is seen")
            shop.await_sales()
        shop.require_clean_audit(third)
