"""The server passes on only whole commands of the till's documents, and knows of every pulse."""

import re
from random import Random

import pytest

from store_manager.errors import RequestInvalid
from store_manager.services.printers import escpos
from tests.support.servers.printers import PULSE

FIXED = [
    bytes.fromhex(one)
    for one in (
        *("1b40", "1c2e", "1b4d00", "1b7410", "1b4500", "1b4501", "1d2100", "1d2101", "1b6100", "1b6101", "1d5601"),
        *("1d6848", "1d7702", "1d4800", "1d286b040031413200", "1d286b0300314305", "1d286b0300314532"),
        "1d286b0300315130",
    )
]
FOREIGN = {
    "a pulse on the other pin": "1b 70 01 32 fa",
    "a pulse that overheats the coil": "1b 70 00 ff 01",
    "a real-time pulse": "10 14 01 00 01",
    "the pulse of another maker": "07",
    "switch off": "10 14 02 01 08",
    "user settings": "1d 28 45 03 00 01 49 4e",
    "a stored logo": "1c 71 01 01 00 01 00",
    "a macro": "1d 3a",
    "deselect the printer": "1b 3d 00",
    "a pulse inside an image": "1d 76 30 00 05 00 01 00 10 14 01 00 01",
    "user settings inside an image": "1d 76 30 00 03 00 01 00 1d 28 45",
    "a pulse inside a barcode": "1d 6b 49 07 7b 42 1b 70 00 32 fa",
    "a pulse inside a QR code": "1d 28 6b 08 00 31 50 30 1b 70 00 32 fa",
}
BEGINS_COMMAND = b"\x10\x1b\x1c\x1d"
DOTS = bytes(set(range(256)) - set(BEGINS_COMMAND))
TEXT = bytes([*range(0x20, 0x7F), *range(0x80, 0x100)])
CAN_OPEN_DRAWER = re.compile(rb"\x1bp|\x10\x14")


def new_command(chance):
    def some(alphabet, count):
        return bytes(chance.choices(alphabet, k=count))

    length, width, height = chance.randint(1, 30), chance.randint(1, 72), chance.randint(1, 3)
    return chance.choice(
        [
            chance.choice(FIXED),
            chance.choice(FIXED),
            some(TEXT, length) + b"\n",
            b"\x1dkI" + bytes([length + 2]) + b"{B" + some(TEXT, length),
            b"\x1d(k" + bytes([length + 3, 0]) + b"1P0" + some(TEXT, length),
            b"\x1dv0" + bytes([0, width, 0, height, 0]) + some(DOTS, width * height),
        ]
    )


def new_jobs(count):
    for seed in range(count):
        chance = Random(seed)
        yield chance, [new_command(chance) for _ in range(chance.randint(1, 8))]


def test_known_commands_pass_in_any_order_and_one_pulse_is_found_anywhere():
    for chance, commands in new_jobs(500):
        assert escpos.check(b"".join(commands)) is False
        commands.insert(chance.randint(0, len(commands)), PULSE)
        assert escpos.check(b"".join(commands)) is True
        with pytest.raises(RequestInvalid):
            escpos.check(b"".join([*commands, PULSE]))


@pytest.mark.parametrize("name", FOREIGN)
def test_a_foreign_command_is_refused_with_its_place(name):
    for chance, commands in new_jobs(30):
        place = chance.randint(0, len(commands))
        before, after = b"".join(commands[:place]), b"".join(commands[place:])
        with pytest.raises(RequestInvalid) as refused:
            escpos.check(before + bytes.fromhex(FOREIGN[name]) + after)
        assert f"at byte {len(before)}:" in refused.value.fields[0].message


def test_a_job_cannot_end_inside_a_command_for_the_next_job_to_finish():
    for chance, commands in new_jobs(500):
        if commands[-1][0] in BEGINS_COMMAND:
            with pytest.raises(RequestInvalid):
                escpos.check(b"".join(commands)[: -chance.randint(1, len(commands[-1]) - 1)])


@pytest.mark.slow
def test_whatever_passes_after_random_damage_has_just_the_pulses_that_are_reported():
    splinters = [PULSE, PULSE[:2], b"p", b"\x14", b"\x10\x14\x01\x00\x01", *(bytes([byte]) for byte in BEGINS_COMMAND)]
    verdicts = []
    for chance, commands in new_jobs(5000):
        job = bytearray(b"".join(commands))
        for _ in range(chance.randint(1, 2)):
            place, splinter = chance.randrange(len(job)), chance.choice([*splinters, chance.randbytes(1)])
            job[place : place + chance.choice([0, len(splinter)])] = splinter
        try:
            verdicts.append(escpos.check(bytes(job)))
        except RequestInvalid:
            continue
        assert len(CAN_OPEN_DRAWER.findall(job)) == verdicts[-1], job.hex(" ")
    assert min(verdicts.count(True), verdicts.count(False)) > 20
