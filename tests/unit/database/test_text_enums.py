"""States and reasons are stored and shown as released versions do it."""

import orjson
import pytest

from store_manager.models.batches import LineOutcome
from store_manager.models.claims import ResourceState
from store_manager.models.consignments import ConsignmentStatus, StepAction
from store_manager.models.gift_cards import CardAction
from store_manager.models.handovers import HandoverKind
from store_manager.models.mails import MailStatus
from store_manager.models.order_money import EntryKind
from store_manager.models.orders import OrderStatus
from store_manager.models.stocks import MovementReason, OperationState
from store_manager.models.till_records import RecordOutcome, Remark
from store_manager.services.shop.currencies import CurrencyState
from store_manager.services.system.machine_states import GrowthStep

STORED_BY_1_4 = {
    CardAction: "OPENING VOID NEW_CODE LIMIT PAYMENT WRITE_OFF",
    ConsignmentStatus: "DRAFT SENT CLOSED VOID",
    CurrencyState: "OPEN CHANGING FIXED",
    EntryKind: "PAYMENT REFUND CORRECTION",
    GrowthStep: "waiting joining factor-2 factor-3 ready survivors streaming copying",
    HandoverKind: "HANDED_OVER RETURNED GIVEN_UP",
    LineOutcome: "created changed unchanged refused unknown",
    MailStatus: "WAITING SENT FAILED DELETED",
    MovementReason: "CORRECTION DAMAGED FOUND LOST RECEIVED RETURNED ALREADY_SOLD SETTLED",
    OperationState: "HELD RELEASED FULFILLED VOID DONE",
    OrderStatus: "PENDING CONFIRMED PAID FULFILLED REJECTED CANCELLED VOID",
    RecordOutcome: "WAITING BOOKED PRESENT ORDER_CHANGED REFUSED UNREADABLE",
    Remark: (
        "PRODUCT_UNKNOWN CUSTOMER_UNKNOWN STOCK_FOUND CARD_SHORT CASH_DIFFERS SHIFT_CLOSED EMAIL_TAKEN LIMIT_RAISED"
    ),
    ResourceState: "DRAFT REFUSED ACTIVE RETIRED DELETED",
    StepAction: "DISPATCH ARRIVAL RECALL RETURN CLOSING CORRECTION FREIGHT COST",
}


@pytest.mark.parametrize("enum", STORED_BY_1_4)
def test_each_value_that_version_1_4_stored_is_a_member(enum):
    assert set(STORED_BY_1_4[enum].split()) <= set(enum)


def test_a_member_is_written_like_the_text_that_cassandra_returns():
    member = CardAction.DEBT_PAYMENT
    assert f"{member}, {[member]}" == "PAYMENT, ['PAYMENT']"
    assert orjson.dumps(member) == b'"PAYMENT"'
    assert {"PAYMENT": 3}[member] == 3
