"""Customers and their unique e-mail addresses on the real database, with crashes and races."""

from __future__ import annotations

from datetime import timedelta
from uuid import uuid4

import pytest

from store_manager.dao import claims as claim_rows
from store_manager.dao import users as user_rows
from store_manager.errors import (
    EmailTaken,
    UserNotFound,
    VersionStale,
)
from store_manager.models import User
from store_manager.models.claims import EMAIL
from store_manager.services.customers import users
from store_manager.services.privacy import erasures
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.unique_values import claims
from tests.support.crashes import crash_in
from tests.support.races import follow_once
from tests.support.shop import shops

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("database")]


def test_a_sign_up_that_was_refused_is_forgotten_and_refused_again_under_its_key() -> None:
    taken = shops.new_user()
    key = IdempotencyKey(uuid4(), "digest", timedelta(seconds=30))
    values = {"name": "Jane", "email": taken.email.upper(), "phone": "514 555-0199"}
    for _ in range(2):
        with pytest.raises(EmailTaken) as refused:
            users.create(values, key)
        assert refused.value.details["user_id"] == str(taken.user_id)
    left = user_rows.find(key.resource_id, serial=True)
    assert left is not None
    assert (left.state, left.name, left.email, left.phone) == ("REFUSED", None, None, None)


def test_an_email_is_unique_without_regard_to_case() -> None:
    user = shops.new_user()
    with pytest.raises(EmailTaken):
        shops.new_user(email=user.email.upper())


def test_a_changed_email_is_taken_and_the_old_one_is_free() -> None:
    user, other = shops.new_user(), shops.new_user()
    with pytest.raises(EmailTaken):
        users.change(user.user_id, {"email": other.email}, None)
    assert users.get(user.user_id).email == user.email
    new = f"{shops.new_key()}@example.ca"
    changed = users.change(user.user_id, {"email": new, "name": "J. Doe"}, None)
    assert (changed.email, changed.name) == (new, "J. Doe")
    assert shops.new_user(email=user.email).email == user.email


def test_a_crash_within_a_change_of_email_is_finished_or_undone() -> None:
    user, new = shops.new_user(), f"{shops.new_key()}@example.ca"
    with crash_in(claims, "find_held"):  # after the claim of the new address, before it takes its place
        users.change(user.user_id, {"email": new}, None)
    with pytest.raises(EmailTaken):
        shops.new_user(email=new)
    assert users.get(user.user_id).email == new
    assert shops.new_user(email=user.email).email == user.email


def test_an_email_that_is_on_its_way_comes_though_others_change_the_user_meanwhile(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    user, new = shops.new_user(), f"{shops.new_key()}@example.ca"
    follow_once(monkeypatch, claims, "acquire", lambda *_: users.change(user.user_id, {"name": "J. Doe"}, None))
    changed = users.change(user.user_id, {"email": new}, user.version)
    assert (changed.email, changed.name) == (new, "J. Doe")


def test_an_email_that_a_user_no_longer_wants_when_it_is_claimed_has_one_owner(monkeypatch: pytest.MonkeyPatch) -> None:
    user, new, other = shops.new_user(), f"{shops.new_key()}@example.ca", f"{shops.new_key()}@example.ca"
    people = [user]

    def want_another(*_: object) -> None:  # a call that dies before it has claimed what it wants
        present = user_rows.find(user.user_id, serial=True)
        assert present is not None
        assert user_rows.change(present, {"pending_email": other})

    follow_once(monkeypatch, user_rows, "change", want_another)
    follow_once(monkeypatch, claims, "acquire", lambda *_: people.extend(new_users_of(new)))
    users.change(user.user_id, {"email": new}, None)
    assert [users.get(one.user_id).email for one in people].count(new) == 1


def test_who_asks_for_the_email_that_there_is_does_not_get_one_later_that_was_given_up() -> None:
    user, new = shops.new_user(), f"{shops.new_key()}@example.ca"
    with crash_in(claims, "find_held"):
        users.change(user.user_id, {"email": new}, None)
    assert users.change(user.user_id, {"email": user.email}, None).email == user.email
    assert shops.new_user(email=new).email == new
    assert users.get(user.user_id).email == user.email


def test_a_change_of_email_and_name_does_not_overwrite_the_name_that_another_one_gave_meanwhile(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    user, new = shops.new_user(), f"{shops.new_key()}@example.ca"
    follow_once(monkeypatch, claims, "acquire", lambda *_: users.change(user.user_id, {"name": "J. Doe"}, None))
    with pytest.raises(VersionStale):
        users.change(user.user_id, {"email": new, "name": "Somebody"}, user.version)
    left = users.get(user.user_id)
    assert (left.email, left.name) == (user.email, "J. Doe")
    assert shops.new_user(email=new).email == new


def test_an_email_that_another_one_has_is_refused_and_nothing_was_changed() -> None:
    user, other = shops.new_user(), shops.new_user()
    with pytest.raises(EmailTaken):
        users.change(user.user_id, {"email": other.email}, user.version)
    assert users.get(user.user_id).version == user.version


def new_users_of(email: str) -> list[User]:
    """Create a user with this e-mail, if nobody has it."""
    return [made for made in shops.at_once(1, lambda _: shops.new_user(email=email)) if isinstance(made, User)]


def test_a_user_who_is_deleted_while_the_email_changes_stays_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    user = shops.new_user()
    follow_once(monkeypatch, user_rows, "change", lambda *_: erasures.erase(user.user_id, None))
    with pytest.raises(UserNotFound):
        users.change(user.user_id, {"email": f"{shops.new_key()}@example.ca", "name": "J. Doe"}, None)
    left = user_rows.find(user.user_id, serial=True)
    assert left is not None
    assert (left.name, left.email, left.pending_email) == (None, None, None)


def test_of_many_who_change_to_one_email_one_gets_it() -> None:
    people = [shops.new_user() for _ in range(6)]
    email = f"{shops.new_key()}@example.ca"
    shops.at_once(6, lambda number: users.change(people[number].user_id, {"email": email}, None))
    assert [users.get(person.user_id).email for person in people].count(email) == 1
    claim = claim_rows.find(EMAIL, email)
    assert claim is not None
    assert users.get(claim.holder_id).email == email


def test_a_claim_renewed_by_its_holder_survives_the_late_release_of_the_older_one() -> None:
    user = shops.new_user()
    late = claims.find_held(EMAIL, user.email, user.user_id)
    claims.acquire(EMAIL, user.email, user.user_id, lambda _: True)
    claims.release(late)
    with pytest.raises(EmailTaken):
        shops.new_user(email=user.email)


def test_a_deleted_user_is_forgotten_and_the_email_is_free() -> None:
    user = shops.new_user()
    erasures.erase(user.user_id, user.version)
    with pytest.raises(UserNotFound):
        users.get(user.user_id)
    assert shops.new_user(email=user.email).user_id != user.user_id
    listed = users.find_page(limit=100, cursor=None).items
    assert user.user_id not in {one.user_id for one in listed}


def test_people_are_listed_newest_first() -> None:
    made = [shops.new_user().user_id for _ in range(3)]
    listed = [user.user_id for user in users.find_page(limit=3, cursor=None).items]
    assert listed == made[::-1]
