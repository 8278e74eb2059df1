"""Devices, PINs, approvals and recovery codes on a real database."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import staff as staff_rows
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys, pins, staff
from tests.support.shop.staff import OTHER_PIN, PIN, WRONG_PIN, Team, new_browser, reopen, sign_in


@pytest.fixture(scope="module")
def servers(settings, database):
    return [create_app(settings, database) for _ in range(2)]


@pytest.fixture
def app(servers):
    yield servers[0]
    for server in servers:
        reopen(server)


@pytest.fixture
def team(app):
    return Team(app)


def copy_browser(browser, server):
    """Return the same browser, calling this server."""
    copy = new_browser(server)
    for name in ("store_device", "store_session"):
        if cookie := browser.get_cookie(name):
            copy.set_cookie(name, cookie.value)
    return copy


def code_of(response):
    return response.json["code"] if response.status_code >= 400 else response.status_code


def test_a_store_stays_open_until_its_first_owner_has_a_device(app):
    browser = new_browser(app)
    assert code_of(browser.post("/devices", json={"name": "Till"})) == "CONFLICT"
    assert code_of(browser.post("/staff", json={"name": "Ada", "role": "owner", "pin": PIN})) == "CONFLICT"
    abandoned = browser.post("/staff/first-owner", json={"name": "Mary", "pin": OTHER_PIN}).json
    assert new_browser(app).get("/products").status_code == 200

    team = Team(app, "Marie")

    assert [one["name"] for one in team.owner.get("/staff").json["staff"]] == ["Marie"]
    assert new_browser(app).get("/products").status_code == 401
    assert code_of(team.owner.post("/staff/first-owner", json={"name": "Eve", "pin": PIN})) == "CONFLICT"
    recovery = {"code": abandoned["recovery_code"], "pin": PIN, "device": "Phone"}
    assert code_of(browser.post("/session/recovery", json=recovery)) == "RECOVERY_CODE_INVALID"
    link = team.owner.post("/keys/links", json={"name": "Accountant", "role": "viewer"}).json
    assert browser.post("/session", json={"code": link["url"].partition("#")[2]}).json["name"] == "Accountant"
    assert [key["kind"] for key in team.owner.get("/keys").json["keys"]] == ["SESSION"]


@pytest.mark.usefixtures("team")
def test_a_server_that_has_not_noticed_the_first_device_makes_no_second_first_owner(servers):
    late = new_browser(servers[1]).post("/staff/first-owner", json={"name": "Eve", "pin": PIN})
    assert code_of(late) == "CONFLICT"


def test_a_pin_works_only_on_an_enrolled_device_and_a_device_alone_may_do_nothing(team, app):
    ada, stranger, code = team.add("Ada"), new_browser(app), team.enrolment_code("Till")
    assert {code_of(sign_in(stranger, ada, pin)) for pin in (PIN, *[WRONG_PIN] * 5)} == {"DEVICE_NOT_ENROLLED"}
    assert code_of(stranger.get("/session/device")) == "DEVICE_NOT_ENROLLED"
    assert code_of(stranger.post("/session", json={"code": code})) == "SIGN_IN_LINK_SPENT"

    till = new_browser(app)
    enrolled = till.post("/session/device", json={"code": code})
    assert {"HttpOnly", "SameSite=Strict"} <= set(enrolled.headers["Set-Cookie"].split("; "))
    assert code_of(stranger.post("/session/device", json={"code": code})) == "SIGN_IN_LINK_SPENT"
    secret = till.get_cookie("store_device").value
    stranger.set_cookie("store_session", secret)
    refused = [till.get("/products"), stranger.get("/products")]
    refused.append(till.get("/products", headers={"Authorization": f"Bearer {secret}"}))
    assert [one.status_code for one in refused] == [401] * 3
    elsewhere = till.post("/session/pin", json={"staff_id": ada, "pin": PIN}, headers={"Origin": "http://localhost:1"})
    assert code_of(elsewhere) == "ORIGIN_NOT_ALLOWED"
    assert sign_in(till, ada, " 25 80 ").json["name"] == "Ada"
    assert (till.get("/orders").status_code, till.get("/staff").status_code) == (200, 403)


def test_a_switch_or_a_lock_ends_the_session_and_adds_no_row(team, app, travel):
    ada, bob = team.add("Ada"), team.add("Bob")
    till = team.till_of(ada)
    rows, as_ada = len(keys.list_all()), copy_browser(till, app)
    assert sign_in(till, bob).status_code == 201
    assert (till.get("/session").json["staff_id"], as_ada.get("/orders").status_code) == (bob, 401)
    as_bob = copy_browser(till, app)
    assert till.delete("/session").status_code == 204
    assert as_bob.get("/orders").status_code == 401
    assert sign_in(till, ada).status_code == 201
    assert len(keys.list_all()) == rows

    with travel.by(hours=13):
        assert till.get("/orders").status_code == 401
        assert sign_in(till, ada).status_code == 201
    link = keys.create_link("Guest", "viewer").secret
    assert till.post("/session", json={"code": link}).status_code == 201
    assert till.get("/session/device").status_code == 200


@pytest.mark.usefixtures("app")
def test_a_pin_session_ends_overnight_where_links_last_for_a_month(settings, database, travel):
    team = Team(create_app(replace(settings, store_session_hours=720), database))
    guest = new_browser(team.app)
    guest.post("/session", json={"code": keys.create_link("Guest", "viewer").secret})
    assert [one.get_cookie("store_session").max_age for one in (team.owner, guest)] == [12 * 3600, 720 * 3600]
    for hours, statuses in ((11, [200, 200]), (13, [401, 200])):
        with travel.by(hours=hours):
            assert [one.get("/session").status_code for one in (team.owner, guest)] == statuses


def test_five_wrong_pins_lock_a_person_until_an_owner_unlocks(team):
    ada, till = team.add("Ada"), team.enrol()
    assert [sign_in(till, ada, WRONG_PIN).json["attempts_left"] for _ in range(4)] == [4, 3, 2, 1]
    assert sign_in(till, ada).status_code == 201
    assert [code_of(sign_in(till, ada, WRONG_PIN)) for _ in range(5)] == ["PIN_WRONG"] * 4 + ["PIN_LOCKED"]
    assert code_of(sign_in(team.owner, ada)) == "PIN_LOCKED"
    assert team.owner.delete(f"/staff/{ada}/lock").status_code == 204
    assert sign_in(till, ada).status_code == 201
    listed = team.owner.get(f"/changes?id={ada}").json["changes"]
    assert [one["action"] for one in listed] == ["UNLOCKED", "LOCKED", "CREATED"]


def test_parallel_guesses_on_two_servers_get_five_attempts_together(team, servers, monkeypatch):
    ada, checked, is_right = team.add("Ada"), [], pins.is_right
    monkeypatch.setattr(pins, "is_right", lambda *given: checked.append(given) or is_right(*given))
    browsers = [copy_browser(team.owner, server) for server in servers * 5]
    with ThreadPoolExecutor(len(browsers)) as pool:
        list(pool.map(lambda browser: sign_in(browser, ada, WRONG_PIN), browsers))
    for browser in browsers:  # a guess that lost too many races was refused unchecked
        sign_in(browser, ada, WRONG_PIN)
    assert len(checked) == 5
    assert code_of(sign_in(team.owner, ada)) == "PIN_LOCKED"


def test_a_pin_is_kept_as_a_salted_slow_hash_and_easy_ones_are_refused(team):
    team.add("Ada")
    first, second = (member.pin_hash for member in staff.list_all())
    assert first.startswith("$argon2id$")
    assert first != second
    assert "argon" not in team.owner.get("/staff").text + team.owner.get("/session/device").text
    for pin in ("1234", "0000", "987654", "258", "abcd", "2580258025", "٢٥٨٠", 2580):
        refused = team.owner.post("/staff", json={"name": "Bob", "role": "clerk", "pin": pin})
        assert refused.json["errors"][0]["param"] == "pin", pin
    for name, code in ((" ADA ", "NAME_TAKEN"), ("Bob (OK: Ada)", "REQUEST_INVALID")):
        assert code_of(team.owner.post("/staff", json={"name": name, "role": "clerk", "pin": PIN})) == code


def test_a_new_pin_ends_the_other_sessions(team):
    ada = team.add("Ada")
    till, phone = team.till_of(ada), team.till_of(ada)
    assert code_of(till.put("/session/pin", json={"pin": WRONG_PIN, "new_pin": OTHER_PIN})) == "PIN_WRONG"
    assert till.put("/session/pin", json={"pin": PIN, "new_pin": OTHER_PIN}).status_code == 200
    assert (till.get("/orders").status_code, phone.get("/orders").status_code) == (200, 401)
    assert [code_of(sign_in(phone, ada, pin)) for pin in (PIN, OTHER_PIN)] == ["PIN_WRONG", 201]
    assert team.owner.patch(f"/staff/{ada}", json={"pin": PIN}).status_code == 200
    assert (till.get("/orders").status_code, sign_in(till, ada).status_code) == (401, 201)
    staff.remove_pin(UUID(ada))
    assert sign_in(till, ada).json["detail"] == "Ada has no PIN."


def test_another_server_heeds_a_new_role_a_removed_person_and_a_revoked_device(team, servers):
    ada, bob, eve = team.add("Ada", "manager"), team.add("Bob"), team.add("Eve")
    held = servers[1].extensions[EXTENSION].keys
    tills = [copy_browser(team.till_of(one), servers[1]) for one in (ada, bob, eve)]
    held.read()
    assert [till.get("/changes").status_code for till in tills] == [200, 403, 403]
    team.owner.patch(f"/staff/{ada}", json={"role": "clerk"})
    assert team.owner.delete(f"/staff/{bob}").status_code == 204
    assert team.owner.delete(f"/devices/{tills[2].get('/session/device').json['device_id']}").status_code == 204
    held.read()
    assert [till.get("/changes").status_code for till in tills] == [403, 401, 401]
    assert code_of(sign_in(tills[1], bob)) == "STAFF_MEMBER_NOT_FOUND"
    assert code_of(sign_in(tills[2], eve)) == "DEVICE_NOT_ENROLLED"
    key_id = team.owner.post("/keys", json={"name": "Web shop", "role": "viewer"}).json["key_id"]
    assert code_of(team.owner.delete(f"/devices/{key_id}")) == "ACCESS_KEY_NOT_FOUND", "a key is no device"
    assert [one["name"] for one in team.owner.get("/devices").json["devices"]] == ["Till", "Till", "Office"]


def test_the_last_owner_stays_even_if_two_owners_remove_each_other_at_once(team, monkeypatch):
    url = f"/staff/{team.owner_id}"
    assert {code_of(team.owner.delete(url)), code_of(team.owner.patch(url, json={"role": "clerk"}))} == {"LAST_OWNER"}
    ada, save = team.add("Ada", "owner"), staff_rows.save
    of_ada = team.till_of(ada)

    def let_ada_be_faster(*given):
        monkeypatch.setattr(staff_rows, "save", save)
        assert of_ada.delete(url).status_code == 204
        return save(*given)

    monkeypatch.setattr(staff_rows, "save", let_ada_be_faster)
    assert code_of(team.owner.delete(f"/staff/{ada}")) == "LAST_OWNER"
    assert [member.name for member in staff.list_all()] == ["Ada"]


def test_a_locked_owner_without_a_device_gets_back_in_with_the_recovery_code(team, app, travel):
    for _ in range(5):
        sign_in(team.owner, team.owner_id, WRONG_PIN)
    phone = new_browser(app)

    def recover(code):
        return phone.post("/session/recovery", json={"code": code, "pin": OTHER_PIN, "device": "Phone"})

    assert code_of(recover(pins.make_code(pins.RECOVERY_CODE_LENGTH))) == "RECOVERY_CODE_INVALID"
    assert recover(team.recovery_code.lower().replace("-", " ").replace("0", "o")).json["role"] == "owner"
    assert (phone.get("/staff").status_code, team.owner.get("/staff").status_code) == (200, 401)
    assert recover(team.recovery_code).status_code == 201, "the first response may have been lost"
    assert [one["name"] for one in phone.get("/devices").json["devices"]] == ["Phone", "Office"]
    with travel.by(minutes=16):
        assert code_of(recover(team.recovery_code)) == "RECOVERY_CODE_INVALID"
    former, new = (phone.post("/session/recovery-code", json={"pin": OTHER_PIN}).json["recovery_code"] for _ in "12")
    assert [code_of(recover(code)) for code in (former, new)] == ["RECOVERY_CODE_INVALID", 201]


def test_a_recovery_code_ends_with_a_new_pin_or_a_lesser_role_but_not_with_a_new_name(team, app):
    ada = team.add("Ada", "owner")
    till = team.enrol()

    def ask_for_code():
        sign_in(till, ada)
        return till.post("/session/recovery-code", json={"pin": PIN})

    def recover_after(*changes):
        recovery = {"code": ask_for_code().json["recovery_code"], "pin": PIN, "device": "Phone"}
        for change in changes:
            assert team.owner.patch(f"/staff/{ada}", json=change).status_code == 200
        return code_of(new_browser(app).post("/session/recovery", json=recovery))

    assert recover_after({"pin": PIN}) == "RECOVERY_CODE_INVALID"
    assert recover_after({"role": "manager"}, {"role": "owner"}) == "RECOVERY_CODE_INVALID"
    assert recover_after({"name": "Ada L.", "role": "owner"}) == 201
    team.owner.patch(f"/staff/{ada}", json={"role": "manager"})
    assert code_of(ask_for_code()) == "OPERATION_NOT_ALLOWED", "only owners have one"


def test_nobody_manages_a_person_whose_role_has_more_than_their_own(team, app, monkeypatch):
    roles = app.extensions[EXTENSION].roles
    hiring = {"create_staff_member", "change_staff_member", "remove_staff_member", "unlock_staff_member"}
    monkeypatch.setitem(roles, "hirer", roles["clerk"] | hiring)
    hirer_id, manager = team.add("Hal", "hirer"), f"/staff/{team.add('Max', 'manager')}"
    hirer = team.till_of(hirer_id)
    assert hirer.post("/staff", json={"name": "Ada", "role": "clerk", "pin": PIN}).status_code == 201
    refused = [
        hirer.post("/staff", json={"name": "Bob", "role": "manager", "pin": PIN}),
        hirer.patch(f"/staff/{hirer_id}", json={"role": "owner"}),
        hirer.patch(manager, json={"pin": OTHER_PIN}),
        hirer.delete(f"{manager}/lock"),
        hirer.delete(manager),
    ]
    assert [code_of(one) for one in refused] == ["OPERATION_NOT_ALLOWED"] * 5


def approve(till, refused, staff_id, pin=PIN):
    body = {"request": refused.json["approval_request"], "staff_id": staff_id, "pin": pin}
    return till.post("/session/approvals", json=body)


def test_an_approval_allows_one_request_of_one_person_once(team, travel):
    ada, bob, manager = team.add("Ada"), team.add("Bob"), team.add("Max", "manager")
    till, url, count = team.till_of(ada), f"/stocks/{team.product()}", {"quantity": 3}
    refused = till.put(url, json=count)
    assert [one["name"] for one in till.get("/session/device?may=set_stock").json["staff"]] == [team.name, "Max"]
    assert code_of(approve(till, refused, manager, WRONG_PIN)) == "PIN_WRONG"
    assert code_of(approve(till, refused, bob)) == "OPERATION_NOT_ALLOWED"
    approved, late, orphaned = ({"Approval": approve(till, refused, manager).json["approval_id"]} for _ in range(3))
    assert code_of(till.put(url, json=count, headers={"Approval": "yes"})) == "REQUEST_INVALID"
    others = [
        till.put(url, json={"quantity": 300}, headers=approved),
        till.put(f"/stocks/{team.product()}", json=count, headers=approved),
        till.get("/changes", headers=approved),
        till.put(f"{url}?location=main", json=count, headers=approved),
        till.put(url, json=count, headers=approved | {"If-Match": till.get(url).headers["ETag"]}),
        team.till_of(ada).put(url, json=count, headers=approved),  # the same person on another device
    ]
    sign_in(till, bob)
    others.append(till.put(url, json=count, headers=approved))  # another person on the same device
    sign_in(till, ada)
    assert [code_of(one) for one in others] == ["APPROVAL_INVALID"] * 7
    copies = [copy_browser(till, team.app) for _ in range(3)]
    with ThreadPoolExecutor(3) as pool:
        answers = pool.map(lambda copy: copy.put(url, json=count, headers=approved).status_code, copies)
    assert sorted(answers) == [200, 403, 403]
    assert till.get(url).json["quantity"] == 3
    assert "approval_request" not in till.post("/keys", json={"name": "Ada", "role": "owner"}).json

    with travel.by(minutes=11):
        assert code_of(till.put(url, json=count, headers=late)) == "APPROVAL_INVALID"
    team.owner.delete(f"/staff/{manager}")
    assert code_of(till.put(url, json=count, headers=orphaned)) == "APPROVAL_INVALID"


def test_an_approved_discount_is_repeatable_under_its_key_and_names_both_people(team):
    name = uuid4().hex
    till, product_id = team.till_of(team.add(name)), team.product()
    items = [{"product_id": product_id, "quantity": 1}]
    sale = {"items": items, "discounts": [{"percent": 10, "reason": "Scratched"}], "payments": [{"method": "CARD"}]}
    key = {"Idempotency-Key": uuid4().hex[:8]}
    approval = approve(till, till.post("/sales", json=sale, headers=key), team.owner_id).json["approval_id"]

    first, again = (till.post("/sales", json=sale, headers=key | {"Approval": approval}) for _ in range(2))

    assert (first.status_code, again.status_code, again.json["order_id"]) == (201, 201, first.json["order_id"])
    for other in ({}, {"Idempotency-Key": "2"}):
        assert code_of(till.post("/sales", json=sale, headers=other | {"Approval": approval})) == "APPROVAL_INVALID"
    both = f"{name} (OK: {team.name})"
    assert {step["by"] for step in till.get(first.location).json["history"]} == {both}
    for person in (name, team.name):
        listed = team.owner.get("/changes", query_string={"kind": "ORDER", "by": person}).json["changes"]
        assert {(one["id"], one["by"]) for one in listed} == {(first.json["order_id"], both)}


def test_an_offline_sale_keeps_its_seller_and_its_flags_whoever_sends_it(team):
    sale = {
        "items": [{"product_id": team.product(), "quantity": 1}],
        "discounts": [{"percent": 10, "reason": "Scratched"}],
        "payments": [{"method": "CARD"}],
    }

    def send(seller):
        offline = {"sold_at": clocks.system_time().isoformat(), "sold_by": seller}
        booked = team.owner.post("/sales", json=sale | offline).json
        if booked.get("flags"):
            team.owner.post(f"/orders/{booked['order_id']}/review")
        return {step["by"] for step in booked["history"]}, [flag["kind"] for flag in booked.get("flags") or ()]

    never_removed = "Wilhelmina"  # other tests of this store remove an Ada
    assert send(never_removed) == ({f"{never_removed} (via {team.name})"}, ["DISCOUNT"])
    assert send(team.name.upper()) == ({team.name}, [])
    assert team.owner.post("/sales", json=sale | {"sold_by": "Ada"}).json["errors"][0]["param"] == "sold_by"


def test_a_typed_code_enrols_one_browser_at_any_server_until_it_expires(team, servers, travel):
    def enrol(code, path="/session/device"):
        return code_of(new_browser(servers[1]).post(path, json={"code": code}))

    def list_devices():
        return {one["name"]: one["is_enrolled"] for one in team.owner.get("/devices").json["devices"]}

    first, second = (team.owner.post("/devices", json={"name": name}).json for name in ("One", "Two"))
    assert enrol(first["code"], "/session") == "SIGN_IN_LINK_SPENT", "it signs nobody in"
    assert enrol(first["code"][:-1] + ("2" if first["code"].endswith("3") else "3")) == "SIGN_IN_LINK_SPENT"
    assert enrol(f" {first['code'].lower().replace('-', ' ').replace('0', 'o').replace('1', 'l')} ") == 201
    assert {enrol(first["code"]), enrol(first["url"].partition("=")[2])} == {"SIGN_IN_LINK_SPENT"}
    assert enrol(team.owner.post("/keys/links", json={"name": "Eve", "role": "clerk"}).json["code"], "/session") == 201
    travel.by(minutes=keys.LINK_MINUTES - 1)
    assert list_devices() == {"Office": True, "One": True, "Two": False}
    travel.by(minutes=2)
    assert enrol(second["code"]) == "SIGN_IN_LINK_SPENT"
    assert list_devices() == {"Office": True, "One": True}
