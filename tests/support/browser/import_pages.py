"""What the browser tests of imports and stock share."""

CONFIRM = "Confirm and preview"


def send(page, file):
    page.fill("File", file)
    page.click("See what changes")


def preview(page, file):
    """Send a file, and confirm its columns unless an earlier test has imported the same headers."""
    send(page, file)
    page.wait(lambda: page.find("button", CONFIRM) or "What changes" in page.text(), "the columns or the preview")
    if page.find("button", CONFIRM):
        page.click(CONFIRM)


def find(site, sku):
    return next(iter(site.get(f"/products?sku={sku}")["products"]), None)


def on_hand(site, product):
    return site.get(f"/stocks/{product['product_id']}")["quantity"]
