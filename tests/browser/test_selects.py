"""The selects of the back office show the whole text of what is chosen."""

from tests.support.browser.sites import unique_word
from tests.support.shop.tills import configured_shop

CUT_OFF = """
return [...document.querySelectorAll("main select")].filter((one) => one.checkVisibility()).flatMap((one) => {
  const chip = one.closest(".list-chip")?.firstChild;
  if (chip) {
    return chip.scrollWidth > chip.clientWidth ? [chip.textContent] : [];
  }
  const copy = one.cloneNode(false);
  copy.append(new Option(one.selectedOptions[0]?.text));
  copy.style = "position: absolute; width: auto; min-width: 0; max-width: none";
  one.after(copy);
  const lacking = copy.offsetWidth - one.offsetWidth;
  const text = copy.textContent;
  copy.remove();
  return lacking > 0 ? [text] : [];
});
"""


def test_no_select_cuts_off_its_text(page, site):
    with configured_shop(preset=None, name="Librairie du Coin"):
        site.post("/locations", {"location": unique_word(), "name": "Harbour"})
        site.product()
        for route in ("", "sales", "reports", "products"):
            page.open(f"/office#/{route}", language="fr")
            page.see("Harbour")
            for width in (1024, 390):
                page.resize(width)
                assert page.driver.execute_script(CUT_OFF) == [], (route, width)
