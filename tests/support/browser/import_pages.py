"""What the browser tests of imports and stock share."""

CONFIRM = "Confirm and preview"


def send(page, file):
    field = page.wait(lambda: page.driver.find_element("css selector", "input[type=file]:enabled"), "the file's field")
    field.send_keys(str(file))


def give(page, label, text):
    """Enter an option, and have the file read with it."""
    page.fill(label, text)
    page.click("See what changes")


def preview(page, file):
    """Send a file, and confirm its columns unless an earlier test has imported the same headers."""
    send(page, file)
    page.wait(lambda: page.find("button", CONFIRM) or "what changes" in page.text().lower(), "the next step")
    if page.find("button", CONFIRM):
        page.click(CONFIRM)


def find(site, sku):
    return next(iter(site.get(f"/products?sku={sku}")["products"]), None)


def on_hand(site, product):
    return site.get(f"/stocks/{product['product_id']}")["quantity"]
