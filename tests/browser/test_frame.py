"""The frame of the pages in a real browser: who is signed in, and what their role sees."""


def test_a_clerk_sees_their_name_and_no_link_to_the_ring_or_the_api(page):
    page.open("/office")
    page.see("The ring", "The API")
    page.sign_in("clerk", "Marie")
    page.open("/office")
    page.see("Marie", "Counter", "Name, SKU or barcode")
    assert "The ring" not in page.text()
    assert "The API" not in page.text()
    page.check("frame")
    page.open("/")
    page.see("The back office")
    page.see_no("The ring")
    page.see_no("The API")
    page.check("start")
