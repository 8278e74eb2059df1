"""The ESC/POS commands that the till's own documents use. A printer has others, which change it for good.

Only a pulse has the bytes that open a drawer. No data may have a byte that begins a command: a printer obeys DLE
even inside an image, and it reads data as commands in the middle of a line, or after a job that was cut short.
"""

from __future__ import annotations

import re

from store_manager.errors import field_error

PULSE = b"\x1bp\x00\x32\xfa"
"""Opens the drawer on pin 2: 100 ms on, 500 ms off."""

MAX_JOB_BYTES = 64 * 1024

_COMMAND = re.compile(
    rb"""
      [\n\x20-\x7e\x80-\xff]+                  # text
    | \x1b@ | \x1c\. | \x1bM\x00 | \x1bt\x10   # reset; single-byte characters; font A; Windows-1252
    | \x1bE[\x00\x01] | \x1d![\x00\x01]        # bold; double height
    | \x1ba[\x00\x01]                          # left or centred
    | \x1dV\x01                                # cut
    | \x1dh[\x20-\xff] | \x1dw[\x02\x03] | \x1dH\x00     # a barcode's height and width; no caption
    | \x1dkI(?P<barcode>[\x03-\x20])(?=\{B)              # Code 128, and its length
    | \x1d\(k(?: \x04\x001A2\x00 | \x03\x001C[\x01-\x08] | \x03\x001E[0-3] | \x03\x001Q0 )  # a QR code's form; print it
    | \x1d\(k(?P<qr>[\x04-\xff])\x00(?=1P0)              # the length of its content
    | \x1dv0\x00(?P<width>[\x01-\x48])\x00(?P<height>[\x01-\xff])\x00  # an image: bytes in a row, and rows
    """,
    re.VERBOSE,
)
_TEXT = re.compile(rb"[\x20-\x7e\x80-\xff]*")
_DOTS = re.compile(rb"[^\x10\x1b\x1c\x1d]*")


def check(job: bytes) -> bool:
    """Return whether a job opens the drawer. Raises `RequestInvalid` unless it consists of whole, known commands."""
    if not job:
        raise field_error("body", "must be the ESC/POS commands of a receipt")
    position, opens_drawer = 0, False
    while position < len(job):
        if job.startswith(PULSE, position) and not opens_drawer:
            position, opens_drawer = position + len(PULSE), True
        elif end := _find_end(job, position):
            position = end
        else:
            found = job[position : position + 4].hex(" ")
            raise field_error("body", f"has a command that receipts do not use, at byte {position}: {found}")
    return opens_drawer


def _find_end(job: bytes, start: int) -> int | None:
    """Return where the command at `start` ends with its data, or None if it is unknown or incomplete."""
    command = _COMMAND.match(job, start)
    if command is None:
        return None
    if command["width"]:
        length, allowed = ord(command["width"]) * ord(command["height"]), _DOTS
    else:
        length, allowed = ord(command["barcode"] or command["qr"] or b"\0"), _TEXT
    end = command.end() + length
    return end if end <= len(job) and allowed.fullmatch(job, command.end(), end) else None
