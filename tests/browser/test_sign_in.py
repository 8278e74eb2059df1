"""Signing in, switching, approving and managing the staff, in a browser."""

import re
from contextlib import contextmanager

import pytest
from selenium.webdriver import Keys

from store_manager.services.access import staff
from tests.support.browser.home_page import open_reminders
from tests.support.browser.order_pages import press
from tests.support.browser.sites import unique_word
from tests.support.shop.staff import OTHER_PIN, PIN, WRONG_PIN, Team, reopen, sign_in

CODE = r"(?:[0-9A-Z]{4}-){5}[0-9A-Z]{4}"
ASK_FOR_SESSION_SLOWLY = """
const [send, answered] = [fetch, arguments[0]], released = new Promise((go) => { window.release = go; });
import("/static/ui/session.js").then(({ loadSession }) => {
  window.fetch = (...request) => send(...request).then((response) => (answered(), released.then(() => response)));
  window.loading = loadSession();
  window.fetch = send;
});
"""
ANSWER_SALES_IN_TURN = """
const refuse = (status, code) => Promise.resolve(Response.json({ code, detail: "Not here" }, { status }));
const answers = [
  () => Promise.reject(new TypeError("cut")),
  () => refuse(403, "PLANTED"),
  () => refuse(422, "IDEMPOTENCY_KEY_REUSED"),
];
const send = fetch;
window.keys = [];
window.fetch = (url, options) => {
  if (url !== "/sales") return send(url, options);
  window.keys.push(options.headers["Idempotency-Key"]);
  return answers.shift()();
};
"""


@pytest.fixture
def reopened(page, site):
    yield
    page.driver.get("about:blank")
    reopen(site.app)


@pytest.fixture
def team(site, reopened):  # noqa: ARG001 - cleans up
    return Team(site.app, "Marie")


def become(page, browser):
    """Give the real browser the cookies of a client."""
    for name in ("store_device", "store_session"):
        if cookie := browser.get_cookie(name):
            values = {"name": name, "value": cookie.value, "url": page.site.address, "httpOnly": True}
            page.driver.execute_cdp_cmd("Network.setCookie", values)


def type_pin(page, name, pin=PIN, label="PIN of"):
    page.click(name)
    page.field(f"{label} {name}")
    page.type(pin, Keys.ENTER)


def choose_pin(page, label, pin=PIN):
    page.fill(label, pin)
    page.fill("Repeat the PIN", pin)


def keep_code(page):
    code = page.wait(lambda: re.search(CODE, page.text()), "a recovery code")[0]
    page.click("I have written it down")
    page.click("Continue")
    return code


def start_call(page, method, path, options):
    """Let the page's API client make a call. `finish_call` returns its outcome."""
    page.driver.execute_script(
        "window.outcome = null; import('/static/ui/api.js').then(({ call }) => call(...arguments))"
        ".then(() => 'done', (error) => error.code).then((outcome) => { window.outcome = outcome; })",
        *(method, path, options),
    )


def finish_call(page):
    return page.wait(lambda: page.driver.execute_script("return window.outcome"), "the end of the call")


@pytest.mark.usefixtures("reopened")
def test_the_first_owner_restricts_a_colleague_without_a_terminal(page, site):
    page.open("/office#/staff")
    page.see("Nobody has to sign in yet")
    page.check("staff-open")
    page.click("Set up signing in")
    page.fill("Your name", "Marie")
    choose_pin(page, "Your PIN", "1234")
    page.click("Continue")
    page.see("too easy to guess")
    page.check("first-owner")
    choose_pin(page, "Your PIN")
    page.click("Continue")
    page.see("It is shown only now")
    page.check("recovery-code")
    assert site.app.test_client().get("/products").status_code == 200, "the owner does not have the code yet"
    keep_code(page)
    page.click("Staff and devices")
    assert site.app.test_client().get("/products").status_code == 401

    page.click("Add a person")
    page.fill("Name", "Ada")
    choose_pin(page, "PIN", OTHER_PIN)
    page.check("add-person")
    page.click("Save")
    assert "Clerk" in page.row("Ada")
    page.click("Marie")
    type_pin(page, "Ada", OTHER_PIN)
    page.see("your role may not use it", "Products")
    assert not re.search("Invoicing|Activity log|Staff and devices", page.text())


def test_clerks_sign_in_unaided_and_switch_by_keyboard(page, team):
    team.add("Ada")
    team.add("Bob")
    page.open(f"/sign-in#device={team.enrolment_code('Front till')}", width=390, dark=True)
    page.see("the staff sign in here")
    assert "smk_" not in page.driver.current_url
    page.click("Enrol this device")
    page.see("Pick your name")
    page.check("sign-in-phone")

    page.open("/office", language="fr", width=390)
    page.see("Choisissez votre nom")
    page.type(Keys.ENTER)
    page.field("NIP pour Ada")
    page.type(WRONG_PIN, Keys.ENTER)
    page.see("Il reste 4 essais")
    page.check("wrong-pin-phone")
    page.type(PIN, Keys.ENTER)
    page.click("Ada")
    page.see("Passer à")
    page.check("switch-phone")
    type_pin(page, "Bob", label="NIP pour")
    page.see("La session de Bob est ouverte")
    page.click("Bob")
    page.click("Changer mon NIP")
    page.field("NIP actuel")
    page.type(PIN, Keys.TAB, OTHER_PIN, Keys.TAB, OTHER_PIN, Keys.ENTER)
    page.see("Votre NIP est changé")
    page.click("Bob")
    page.click("Verrouiller")
    page.see("Choisissez votre nom")
    page.reload()
    type_pin(page, "Bob", OTHER_PIN, "NIP pour")
    page.see("Produits")


@contextmanager
def late_response_about_session(page):
    """The server says who is signed in before the block, and the page hears it after the block."""
    page.driver.execute_async_script(ASK_FOR_SESSION_SLOWLY)
    yield
    page.driver.execute_async_script("release(); loading.then(() => setTimeout(arguments[0]))")


def test_a_late_response_undoes_no_switch_lock_or_sign_in(page, team):
    team.add("Ada")
    become(page, team.owner)
    page.open("/office#/products")
    with late_response_about_session(page):
        page.click("Marie")
        type_pin(page, "Ada")
        page.see("Ada is signed in")
    assert page.find("button", "Ada")
    assert "New product" not in page.text()

    with late_response_about_session(page):
        page.click("Ada")
        page.click("Lock")
        page.see("Pick your name")
    assert "Pick your name" in page.text()

    with late_response_about_session(page):
        type_pin(page, "Marie")
        page.see("New product")
    assert "New product" in page.text()


def test_the_only_owner_who_is_locked_out_gets_back_in_on_a_new_device(page, team):
    for _ in range(5):
        sign_in(team.owner, team.owner_id, WRONG_PIN)
    page.open("/office", width=390)
    page.see("it is not enrolled")
    page.check("not-enrolled-phone")
    page.click("Owner locked out?")
    page.fill("Recovery code", team.recovery_code.lower())
    choose_pin(page, "New PIN", OTHER_PIN)
    page.fill("Name of this device", "Phone")
    page.check("recovery-phone")
    page.click("Sign in")
    assert keep_code(page) != team.recovery_code
    page.click("Staff and devices")
    assert "this device" in page.row("Phone")
    page.click("Marie")
    page.click("Lock")
    type_pin(page, "Marie", OTHER_PIN)
    page.see("Add a person")


def test_a_session_that_has_ended_asks_for_a_pin_at_once_and_keeps_what_was_typed(page, team):
    ada, name = team.add("Ada", "owner"), unique_word()
    become(page, team.till_of(ada))
    page.open("/office#/staff")
    page.click("Link for a guest")
    assert "Web shop" not in page.field("Role").text, "this role is only for a key"
    page.click("Cancel")
    page.click("New access key")
    page.fill("Name of the program", name)
    page.fill("Role", "Web shop")
    page.see("only its own orders and customers")
    team.owner.patch(f"/staff/{ada}", json={"pin": OTHER_PIN})
    page.click("Create")
    page.see("Sign in to go on", "Pick your name")
    assert "answer" not in page.text()
    page.check("session-ended")
    type_pin(page, "Ada", OTHER_PIN)
    page.see("smk_")
    [key] = team.owner.get("/keys").json["keys"]
    assert (key["name"], key["role"], key["created_by"]) == (name, "webshop", "Ada")


def fill_basket(page, team):
    """Open the till, and scan a new product. Return its id."""
    sku = unique_word().upper()
    product_id = team.product(sku=sku, name=f"Lamp {sku}", price=10)
    page.open("/counter")
    page.wait(lambda: not page.driver.find_element("id", "code").send_keys(sku, Keys.ENTER), "the scan field")
    page.wait(lambda: sku in page.driver.find_element("css selector", ".line").text, "the line, not only the tile")
    return product_id


def pay_by_card(page):
    press(page, "pay")
    press(page, "pay-card")


def wait_for_sellers(page, team, product_id):
    """Return the names under which the product was sold."""

    def find():
        movements = team.owner.get(f"/stocks/{product_id}/movements").json["movements"]
        return {one["created_by"] for one in movements if one["reason"] == "FULFILLED"}

    return page.wait(find, "the sale")


def test_a_sale_that_waited_for_a_removed_clerk_asks_for_a_pin_and_keeps_its_seller(page, site, team):
    ada = team.add("Ada")
    team.add("Bob")
    become(page, team.till_of(ada))
    product_id = fill_basket(page, team)
    site.line.is_cut = True
    pay_by_card(page)
    page.see("1 sale waits")
    page.click("Ada")
    page.see("nobody can switch or lock")
    page.click("Close")
    team.owner.delete(f"/staff/{ada}")
    page.hold_requests(but="/shop")  # so the till hears that the session has ended before its sale gets a response
    page.reconnect()
    page.see("Nobody is signed in here")
    page.release_requests()
    page.see("Pick your name", "1 sale waits")
    page.see_no("No connection")
    page.check("counter-session-ended")
    type_pin(page, "Bob")
    assert wait_for_sellers(page, team, product_id) == {"Ada (via Bob)"}


def take_off_a_tenth(page):
    page.click("Discount")
    page.fill("Percent off", "10")
    page.fill("Reason", "Scratched")
    page.type(Keys.ENTER)
    page.see("$9.00")


def lose_next_write(page, path):
    """Let the connection break as the next request to this path leaves, so that the till can't know it sooner."""
    script = """const [path, send] = [arguments[0], fetch];
    window.fetch = (url, options) => {
      if (url !== path || options.method !== "POST") return send(url, options);
      window.fetch = send;
      return Promise.reject(new TypeError("cut"));
    };"""
    page.driver.execute_script(script, path)


def test_no_cut_of_the_network_skips_an_approval_or_loses_what_was_approved(page, team):
    become(page, team.till_of(team.add("Ada")))
    product_id = fill_basket(page, team)
    take_off_a_tenth(page)
    press(page, "pay")
    lose_next_write(page, "/sales")
    press(page, "pay-card")
    page.see("This sale needs a manager\u2019s approval, and that needs the connection.")
    page.screenshot("approval-offline")
    assert "waits" not in page.text()

    page.reload()
    press(page, "pay-finish")
    page.see("Ada wants to give a discount")
    assert team.owner.get(f"/stocks/{product_id}").json["quantity"] == 9
    lose_next_write(page, "/sales")
    type_pin(page, "Marie")
    page.see("Sale complete")
    assert wait_for_sellers(page, team, product_id) == {"Ada"}
    (flagged,) = [one for one in team.owner.get("/sales/flagged").json["orders"] if one["total"] == "9.00"]
    team.owner.post(f"/orders/{flagged['order_id']}/review")

    product_id = fill_basket(page, team)
    take_off_a_tenth(page)
    page.click("More")
    page.click("Customer order")
    page.click("Save the order")
    page.see("Ada wants to give a discount")
    lose_next_write(page, "/orders")
    type_pin(page, "Marie")
    page.wait(lambda: team.owner.get(f"/stocks/{product_id}").json["reserved"] == 1, "the approved order")


def test_an_unanswered_sale_keeps_its_key_until_the_store_has_told_its_outcome(page, team):
    become(page, team.till_of(team.add("Ada")))
    fill_basket(page, team)
    take_off_a_tenth(page)
    press(page, "pay")
    page.driver.execute_script(ANSWER_SALES_IN_TURN)
    press(page, "pay-card")
    page.see("that needs the connection.")
    page.see("Online")
    press(page, "pay-finish")
    page.see("Not here")
    press(page, "pay-finish")
    page.see("may have been saved before you changed it")
    keys = page.driver.execute_script("return window.keys")
    assert keys == [keys[0]] * 3


@pytest.mark.usefixtures("chain")
def test_a_manager_approves_a_discount_at_a_clerks_till(page, team):
    for name, location in (("Nora", "north"), ("Max", "main")):
        team.owner.post("/staff", json={"name": name, "role": "manager", "pin": PIN, "locations": [location]})
    become(page, team.till_of(team.add("Ada")))
    product_id = fill_basket(page, team)
    take_off_a_tenth(page)
    pay_by_card(page)
    page.see("Ada wants to give a discount")
    assert "Discount: Scratched -$1.00 Total $9.00" in page.dialog()
    page.see("Max")
    assert "Nora" not in page.dialog()
    page.resize(390)
    page.check("counter-approval-phone")
    type_pin(page, "Marie")
    assert wait_for_sellers(page, team, product_id) == {"Ada (OK: Marie)"}


def test_a_large_overpayment_says_why_it_needs_a_manager(page, team):
    name = unique_word()
    user_id = team.owner.post("/users", json={"name": name}).json["user_id"]
    path = f"/users/{user_id}/account"
    team.owner.put(path, json={"limit": 500})
    items = [{"product_id": team.product(price=40), "quantity": 1}]
    team.owner.post("/sales", json={"items": items, "user_id": user_id, "payments": [{"method": "STORE_ACCOUNT"}]})
    become(page, team.till_of(team.add("Ada")))
    fill_basket(page, team)
    page.click("Customer")
    page.type(name)
    page.click(name)
    page.click("Take a payment")
    page.fill("Amount", "9000")
    page.click("Save the payment")
    page.see("That would be $8,960.00 in change.")
    page.click("Bank transfer")
    page.click("Save the payment")
    page.click("Keep the rest on the account")
    page.see("Ada wants to take much more than a debt", "Bank transfer $9,000.00 Debt $40.00")
    page.check("account-overpayment-approval")
    page.click("Do not approve")
    page.see("Check the amount, or ask a manager.")
    assert team.owner.get(path).json["debt"] == "40.00"


def test_a_paid_sale_gets_a_new_customer_with_a_managers_approval(page, team):
    body = {"items": [{"product_id": team.product(), "quantity": 1}], "payments": [{"method": "CARD"}]}
    path, name = "/orders/" + team.owner.post("/sales", json=body).json["order_id"], unique_word()
    become(page, team.till_of(team.add("Ada")))
    page.open(f"/counter#{path}")
    page.click("Add the customer")
    page.fill("Customer\u2019s name", name)
    page.click("Add as a customer")
    page.click("Save")
    page.see_no("Add as a customer")
    page.check("order-customer")
    page.click("Save")
    page.see("Ada wants to")
    assert name in page.dialog()
    assert team.owner.get(path).json["user_id"] is None
    type_pin(page, "Marie")
    page.see(f"{name} is now the customer.")
    page.click("More")
    page.see("Change the customer")
    page.see_no("Add the customer")
    assert team.owner.get(f"/users/{team.owner.get(path).json['user_id']}").json["name"] == name


def test_a_link_signs_a_guest_in_and_leads_on(page, team):
    link = team.owner.post("/keys/links", json={"name": "Guest", "role": "clerk"}).json["url"]
    page.open(f"/sign-in#{link.partition('#')[2]}")
    page.click("Sign in")
    page.see("You are signed in as Guest (Clerk)", "Go to the till")
    page.check("signed-in")
    page.click("Sign out")
    page.see("it is not enrolled")


def test_the_activity_log_links_a_customer_whose_name_is_still_loading(page, team):
    name = team.owner.post("/users", json={"name": unique_word()}).json["name"]
    become(page, team.owner)
    page.open("/office")
    page.see("Products")
    page.hold_requests(but="/changes")
    page.click("Activity log")
    page.see("Customer added")
    page.check()
    page.release_requests()
    page.see(f"Customer added {name}")


def test_an_owner_sees_who_did_what_and_who_approved_it(page, team):
    clerk, sku = unique_word(), unique_word().upper()
    product_id = team.product(sku=sku)
    team.add("Bob")
    become(page, team.till_of(team.add(clerk)))
    page.open("/office", width=390)
    page.see("Products")
    count = ("PUT", f"/stocks/{product_id}", {"body": {"quantity": 3}})
    start_call(page, *count)
    page.see(f"{clerk} wants to record a count", "Marie")
    assert "Bob" not in page.text()
    page.check("approval-phone")
    page.click("Do not approve")
    assert finish_call(page) == "OPERATION_NOT_ALLOWED"
    start_call(page, *count)
    type_pin(page, "Marie")
    assert finish_call(page) == "done"

    page.click(clerk)
    type_pin(page, "Marie")
    page.click("Activity log")
    page.see("Person added")
    page.check("changes-phone")
    page.resize(1280, dark=True)
    page.check("changes")
    page.fill("Person", clerk.upper())
    page.see_no("Person added")
    assert f"Stock counted {sku} Quantity: 9 → 3 {clerk} approved by Marie" in page.row(sku)
    page.fill("What", "Customers")
    page.see("Nothing matches")
    page.check("changes-empty")


def test_an_owner_unlocks_resets_and_removes_people_and_revokes_devices(page, team):
    ada = team.add("Ada")
    till = team.till_of(ada)
    for _ in range(5):
        sign_in(till, ada, WRONG_PIN)
    become(page, team.owner)
    page.open("/office", width=390)
    open_reminders(page)
    page.see("The PIN of Ada is locked")
    page.click("Unlock it")
    page.see("Enrolled on", "Locked")
    page.check("staff-phone")
    page.resize(1280)
    page.check("staff")
    page.click("Unlock Ada")
    page.see("Ada can sign in again")
    assert sign_in(till, ada).status_code == 201
    page.click("New PIN Ada")
    choose_pin(page, "New PIN", OTHER_PIN)
    page.click("Save")
    page.see("Ada has a new PIN")
    assert sign_in(till, ada, OTHER_PIN).status_code == 201

    page.click("Edit Marie")
    page.fill("Role", "Clerk")
    page.click("Save")
    page.see("The shop needs an owner")
    page.click("Cancel")
    page.click("Edit Ada")
    page.click("Remove this person")
    page.click("Remove")
    page.see("Ada is removed")
    assert ([member.name for member in staff.list_all()], till.get("/orders").status_code) == (["Marie"], 401)
    page.click("Revoke Till")
    page.see("Revoke Till?")
    page.click("Revoke")
    page.see("Till is revoked")
    assert till.get("/session/device").status_code == 401

    page.click("Enrol another device")
    page.fill("Name of the device", "Tablet")
    page.click("Continue")
    page.see("/sign-in#device=smk_", "only on this computer")
    page.check("enrol")
    page.click("Close")
    page.click("New recovery code")
    page.fill("Your PIN", PIN)
    page.click("Continue")
    assert keep_code(page) != team.recovery_code


@pytest.mark.usefixtures("reopened")
def test_an_owner_who_came_by_a_link_gets_a_pin_on_this_device(page):
    page.sign_in("owner", "Marie")
    page.open("/office")
    open_reminders(page)
    page.click("Add yourself")
    page.see("No owner has a PIN yet")
    page.check("staff-empty")
    page.click("Add a person")
    choose_pin(page, "PIN")
    page.click("Save")
    page.click("Enrol this device")
    page.fill("Name of the device", "Phone")
    page.click("Continue")
    page.see("This device is enrolled")
    page.click("Marie")
    page.see("Switch to")
    type_pin(page, "Marie")
    page.see("You have no recovery code")


def test_an_owner_ends_what_came_from_a_key_that_is_already_revoked(page, site, team):
    key = team.owner.post("/keys", json={"name": "Laptop", "role": "owner"}).json
    thief, headers = site.app.test_client(), {"Authorization": f"Bearer {key['secret']}"}
    door = thief.post("/keys", json={"name": "Back door", "role": "owner"}, headers=headers).json
    team.owner.delete(f"/keys/{key['key_id']}")
    become(page, team.owner)
    page.open("/office#/staff")
    page.see("Back door")
    page.click("Show ended keys")
    page.see("Laptop")
    page.check("ended-keys")
    page.click("It was stolen…", row="Laptop")
    page.see("Revoke Laptop?")
    page.click("Revoke")
    page.see("Laptop is revoked")
    assert door["key_id"] in [one["key_id"] for one in team.owner.get("/keys").json["keys"] if one["revoked_at"]]


def test_an_owner_ends_a_stolen_key_with_all_that_came_from_it(page, site, team):
    secret = team.owner.post("/keys", json={"name": "Laptop", "role": "owner"}).json["secret"]
    thief, headers = site.app.test_client(), {"Authorization": f"Bearer {secret}"}
    thief.post("/keys", json={"name": "Back door", "role": "owner"}, headers=headers)
    become(page, team.owner)
    page.open("/office#/staff")
    page.see("Back door")
    page.click("It was stolen…", row="Laptop")
    page.see("Revoke Laptop?", "This also ends every key")
    page.check("stolen-key")
    page.click("Revoke")
    page.see("Laptop is revoked")
    page.wait(lambda: "Back door" not in page.text(), "the other key to go")
    assert all(key["revoked_at"] for key in team.owner.get("/keys").json["keys"])
