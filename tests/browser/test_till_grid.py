"""The grid of the till: its tiles keep their places, and show photos, favourites and variants."""

from io import BytesIO

import pytest
from PIL import Image
from selenium.webdriver import ActionChains, Keys

from tests.support.browser.sites import unique_barcode, unique_word
from tests.support.browser.till_driver import booked, open_counter, open_line, pay, scan, total_is
from tests.support.shop.tills import configured_shop

SOLD = "Sale complete"
PLACES = """
return [...document.querySelectorAll(".tile")].map((tile) => {
  const { x, y, width, height } = tile.getBoundingClientRect();
  return { name: tile.title, x, y, width, height };
});
"""
SMALL_TARGETS = """
return [...document.querySelectorAll("#app :is(a, button, input)")].filter((one) => {
  const { width, height } = one.getBoundingClientRect();
  return one.checkVisibility() && Math.min(width, height) < 44;
}).map((one) => one.outerHTML);
"""


@pytest.fixture(scope="module")
def aisle(site):
    """A category, and its six products in the order of their names."""
    category = unique_word()
    return category, [
        site.product(name=f"{category} {letter}", category=category, tracked=False) for letter in "abcdef"
    ]


def places(page):
    return page.driver.execute_script(PLACES)


def tiles_are(page, products):
    names = [product["name"] for product in products]
    page.wait(lambda: [tile["name"] for tile in places(page)] == names, f"the tiles {names}")


def tap(page, tile):
    """Click where a tile was, whatever is there now."""
    actions = ActionChains(page.driver, duration=0)
    actions.w3c_actions.pointer_action.move_to_location(tile["x"] + 30, tile["y"] + 30).click()
    actions.perform()


def synchronize(page):
    page.driver.execute_script("dispatchEvent(new Event('online'))")


@pytest.mark.parametrize(("width", "columns"), [(390, 3), (768, 4), (1024, 4)])
def test_no_tile_moves_whatever_appears(page, site, aisle, width, columns):
    category, products = aisle
    open_counter(page, width=width)
    page.click(category)
    tiles_are(page, products)
    before = places(page)
    assert len({tile["x"] for tile in before}) >= columns
    assert len({(round(tile["width"]), round(tile["height"])) for tile in before}) == 1

    for total in ("$4.35", "$8.70"):
        tap(page, before[1])
        total_is(page, total)
        assert places(page) == before
    assert page.row(products[1]["name"]).endswith("$4.35 2 in the basket")
    assert page.driver.execute_script(SMALL_TARGETS) == []

    code = unique_barcode()
    scan(page, code)
    page.see(f"No product has “{code}”")
    assert places(page) == before
    page.click(f"Remove {code}")

    site.line.is_cut = True
    synchronize(page)
    page.see("No connection", "Offline")
    assert places(page) == before
    pay(page)
    page.see("Sale complete, saved offline", "1 sale waits")
    assert places(page) == before
    tap(page, before[0])
    total_is(page, "$4.35")
    assert places(page) == before


def test_a_tile_is_sold_by_card_in_three_taps_on_a_phone_and_keeps_its_place(page, site):
    category = unique_word()
    products = [site.product(name=f"{category} {letter}", category=category) for letter in "bcd"]
    open_counter(page, width=390)
    page.click(category)
    for name in (products[2]["name"], "Pay", "Card"):
        page.click(name)
    page.see(SOLD)
    assert booked(site, products[2])["payment_method"] == "CARD"

    newcomer = site.product(name=f"{category} a", category=category)
    synchronize(page)
    tiles_are(page, [*products, newcomer])
    open_counter(page, width=390)
    page.click(category)
    tiles_are(page, [newcomer, *products])


def test_every_tile_of_a_large_category_is_reached_and_only_those_near_the_screen_are_drawn(page, site):
    category = unique_word()
    for number in range(1, 71):
        site.post(
            "/products",
            {"sku": f"{category}-{number}", "name": f"Nail {number}", "price": number, "category": category},
        )
    open_counter(page, width=390)
    page.click(category)
    page.see("Nail 1")
    assert len(places(page)) < 40
    page.driver.execute_script("document.querySelector('.tiles').scrollTop = 1e6")
    page.see("Nail 70")
    tap(page, places(page)[-1])
    total_is(page, "$70.00")


def test_a_manager_arranges_the_favourites_by_taps_and_keys_for_all_tills(page, site, aisle):
    category, (first, second, third, fourth, *_) = aisle
    with configured_shop():
        page.sign_in("manager")
        open_counter(page, width=1024)
        page.see_no("Favourites")
        page.click("Arrange the favourites")
        page.click(category)
        for product in (first, second, third):
            page.click(product["name"])
        scan(page, fourth["barcode"])
        page.see("4 favourites")
        page.click("Favourites")
        page.click(fourth["name"])
        page.check("till-favourites")
        page.click(first["name"])
        tiles_are(page, [fourth, first, second, third])
        page.type(Keys.ARROW_RIGHT, Keys.ENTER, Keys.ARROW_RIGHT, Keys.ENTER)
        tiles_are(page, [fourth, first, third, second])
        page.click(first["name"])
        page.click("Later")
        tiles_are(page, [fourth, third, first, second])
        page.click("Remove")

        site.put("/shop/favourites", {"favourites": [first["product_id"]]})
        page.click("Save")
        page.see("Somebody else has just changed the favourites")
        page.click("Save")
        page.see("The favourites are saved")
        assert site.get("/shop")["favourites"] == [product["product_id"] for product in (fourth, third, second)]

        page.leave()
        page.sign_in("clerk")
        open_counter(page)
        tiles_are(page, [fourth, third, second])
        assert not page.find("button", "Arrange the favourites")


def test_a_manager_of_one_location_is_not_offered_to_arrange_the_favourites(page, site):
    site.product()
    with configured_shop():
        page.sign_in("manager", locations={"main"})
        open_counter(page)
        assert not page.find("button", "Arrange the favourites")


def test_a_favourite_family_keeps_its_tile_while_a_variant_is_on_sale(page, site):
    family = unique_word()
    small, *_ = (site.product(name=family, family=family, options={"Size": size}, tracked=False) for size in "SML")
    with configured_shop():
        site.put("/shop/favourites", {"favourites": [small["product_id"]]})
        site.delete(f"/products/{small['product_id']}")
        page.sign_in("manager")
        open_counter(page)
        page.see("Favourites")
        tiles_are(page, [{"name": family}])
        page.click("Arrange the favourites")
        page.see("1 favourite")


def test_a_family_is_one_tile_and_its_variants_are_buttons_also_after_a_search(page, site):
    category, family = unique_word(), unique_word()
    for colour, size, price in (
        ("Red", "L", 12),
        ("Red", "M", 11),
        ("Red", "S", 10),
        ("Blue", "S", 20),
        ("Blue", "M", 21),
    ):
        options = {"Size": size, "Colour": colour}
        site.product(name=family, family=family, options=options, price=price, category=category, tracked=False)
    open_counter(page, width=390)
    page.click(category)
    tiles_are(page, [{"name": family}])
    page.see("from $10.00")
    page.click(family)
    page.click("Blue")
    page.see("Size S $20.00 M $21.00 L")
    assert not page.find(".variants button", "L")
    page.check("till-variants-390")
    page.click("M $21.00")
    total_is(page, "$21.00")

    scan(page, f"2*{family} red")
    page.click("L $12.00")
    total_is(page, "$45.00")
    page.type(family)
    page.click(f"{family} 5 variants")
    page.click("S", row="Colour")
    page.click("Red $10.00")
    total_is(page, "$55.00")
    assert page.row("from $10.00").endswith("4 in the basket")


def test_a_photo_that_was_seen_shows_without_the_server(page, site):
    category, file = unique_word(), BytesIO()
    tea = site.product(category=category)
    Image.new("RGB", (800, 600), "teal").save(file, "PNG")
    path = f"/products/{tea['product_id']}/photo"
    assert site.app.test_client().put(path, data=file.getvalue(), content_type="image/png").status_code == 200
    script = "return document.querySelector('.tile img')?.naturalHeight"
    open_counter(page)
    page.click(category)
    tiles_are(page, [tea])
    assert page.wait(lambda: page.driver.execute_script(script), "the photo") < 300

    page.driver.execute_cdp_cmd("Network.enable", {})
    page.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*/products/*/photo"]})
    try:
        open_counter(page)
        page.click(category)
        tiles_are(page, [tea])
        page.wait(lambda: page.driver.execute_script(script), "the stored photo")
    finally:
        page.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
        page.driver.execute_cdp_cmd("Network.disable", {})


def test_a_line_opens_by_a_tap_for_its_quantity_its_open_price_and_its_removal(page, site):
    tea, repair = site.product(), site.product(open_price=True, tracked=False)
    open_counter(page, width=390)
    scan(page, tea["barcode"], repair["barcode"])
    page.fill("Price", "5")
    page.click("Add")
    page.click("Basket")
    assert not page.find("button", "One more")
    open_line(page, tea)
    page.click("One more")
    total_is(page, "$13.70")
    assert page.driver.execute_script(SMALL_TARGETS) == []
    page.check("till-line-390")
    page.click(f"Remove {tea['name']}")
    total_is(page, "$5.00")
    open_line(page, repair)
    page.field(f"Price: {repair['name']}").click()
    for key in ("7", "2", "Done"):
        page.click(key)
    total_is(page, "$72.00")
    pay(page)
    assert booked(site, repair)["total"] == "72.00"
