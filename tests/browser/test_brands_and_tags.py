"""A bookshop gives its books brands and tags, promotes one tag, and sells by it offline, in a real browser."""

from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import open_counter, scan, total_is
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.tills import configured_shop


def test_a_tag_goes_from_the_form_to_a_promotion_and_to_an_offline_till(page, site, request):
    request.addfinalizer(remove_promotions)
    brand, author, season = (f"{name} {unique_word()}" for name in ("Penguin", "Austen, Jane", "Fall"))
    emma = site.product(5, name=f"Emma {unique_word()}", price="10.00", brand=brand, tags=[author])
    other = site.product(5, price="10.00")
    url = f"/products/{other['product_id']}"

    page.open(f"/office#{url}")
    page.fill("Brand", f" {brand.upper()}")
    page.fill("Tags", f"Signed, {author.split()[-1][:-1]}")
    page.see(author)
    page.check("product-tags")
    page.click(author)
    page.click("Save")
    page.wait(lambda: site.get(url)["tags"] == ["Signed", author], "the saved tags")

    page.open("/office#/products")
    page.fill("Tag", author)
    page.see("2 products")
    page.click(f"Select {emma['name']}")
    page.click("Edit")
    page.fill("What to change", "Tags")
    page.fill("Tags", season)
    page.check("edit-tags")
    page.click("Preview")
    page.see(f"{author}; {season}")
    page.click("Change 1 product")
    page.see("1 product was changed.")
    page.fill("Tag", season)
    page.click("Rename the tag")
    page.fill("Name", season := season.replace("Fall", "Autumn"))
    page.click("Save")
    page.see(f"It is now called {season}.", "1 product")
    page.check("products-by-tag")

    page.open("/office#/promotions")
    page.click("New promotion")
    page.fill("Name", "Season")
    page.fill("Percent off", "10")
    page.click("Choose: Applies to")
    page.click(season)
    page.check("promotion-by-tag")
    page.click("Done")
    page.see(f"10% off {season}")
    page.click("Create the promotion")
    page.wait(lambda: [one["tags"] for one in site.get("/promotions")["promotions"]] == [[season]], "the promotion")

    with configured_shop():
        open_counter(page)
        site.line.is_cut = True
        scan(page, emma["sku"], other["sku"])
        total_is(page, "$21.85")
        page.type(season.split()[-1][:-1])
        page.wait(lambda: page.text().count(emma["name"]) > 1, "the book among the matches")
        page.reconnect()
