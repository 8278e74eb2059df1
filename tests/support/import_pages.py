"""What the browser tests of imports and stock share."""


def preview(page, file):
    page.fill("File", file)
    page.click("See what changes")


def find(site, sku):
    return next(iter(site.get(f"/products?sku={sku}")["products"]), None)


def on_hand(site, product):
    return site.get(f"/stocks/{product['product_id']}")["quantity"]
