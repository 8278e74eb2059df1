"""The encoding of a text file: it is Unicode, or a person says what it is.

Nothing is guessed. The same bytes are *Café* in one older encoding and *CafÈ* in another, and a wrong guess would
damage names in silence.
"""

from __future__ import annotations

import codecs
import io
import re
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING

import webencodings  # type: ignore[import-untyped]

from store_manager.services.spreadsheets.faults import Choice, Fault, Question

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import BinaryIO, TextIO

OLDER = ("windows-1252", "macintosh", "cp850", "windows-1250", "windows-1251", "iso-8859-15")
"""The usual encodings before Unicode. The first is that of Excel's plain CSV in French and English."""

_UTF_16 = ("utf-16le", "utf-16be")

ENCODINGS = ("utf-8", "utf-16", *_UTF_16, *OLDER)
"""The encodings that people can name. `utf-16` means `utf-16le`."""

_CP850 = webencodings.Encoding("cp850", codecs.lookup("cp850"))
"""The library has only the encodings of the web."""

_CHUNK_BYTES = 1 << 16
_UTF_16_SHOWN_BYTES = 80

_NUL_IN_FIRST_LINE = re.compile("[^\r\n]*[\r\n]?\x00")
"""UTF-16 without a byte order mark can be valid in other encodings, with a NUL beside each letter."""

_WORD = re.compile(rb"[0-9A-Za-z\x80-\xff]{1,30}")
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")
_UNDECODED = re.compile("[\udc80-\udcff]")


def require_encoding(file: BinaryIO, answer: str | None) -> str:
    """Return the encoding in which the whole file decodes. Raises a Fault that asks for it, with the file's words.

    The `answer` counts only where the question would be asked, so a script's option can't garble valid UTF-8.
    """
    encoding = _decode(file, "utf-8")
    if encoding is None and answer:
        encoding = _decode(file, answer)
    if encoding is None:
        raise _encoding_question(file)
    return encoding


@contextmanager
def open_text(file: BinaryIO, encoding: str, errors: str = "strict") -> Iterator[TextIO]:
    """Yield a file as text from its beginning, with any byte order mark. The file stays open."""
    file.seek(0)
    text = io.TextIOWrapper(file, encoding, errors, newline="")
    try:
        yield text
    finally:
        text.detach()


def _decode(file: BinaryIO, name: str) -> str | None:
    """Return the encoding of the file's byte order mark, or else the named one; None if the file is no text in it."""
    try:
        texts, encoding = webencodings.iter_decode(_read_chunks(file), _CP850 if name == "cp850" else name, "strict")
        start = next(texts, "")
        for _ in texts:
            pass
    except UnicodeDecodeError:
        return None
    return None if _NUL_IN_FIRST_LINE.match(start) else str(encoding.name)


def _read_chunks(file: BinaryIO) -> Iterator[bytes]:
    file.seek(0)
    return iter(partial(file.read, _CHUNK_BYTES), b"")


def _encoding_question(file: BinaryIO) -> Fault:
    """Return the question with the file's words in each encoding that fits, or a plain Fault if none does."""
    start = next(_read_chunks(file))
    if _NUL_IN_FIRST_LINE.match(start.decode("latin-1")):
        names: tuple[str, ...] = _UTF_16
        sample = start[:_UTF_16_SHOWN_BYTES]
        line = "1"
    else:
        names = OLDER
        sample = b", ".join(_pick_words(file))
        line = str(_find_line_not_in_utf8(file))
    choices = []
    for name in names:
        words = re.sub("[\t\r\n]+", " ", sample.decode(name, "ignore")).strip(" ")
        if not _CONTROL.search(words) and _decode(file, name):
            choices.append(Choice("in_encoding", None, values={"encoding": name, "words": words}, encoding=name))
    if not choices:
        return Fault("unknown_encoding", sentence="no_encoding_fits", line=line)
    return Question("unknown_encoding", choices, line=line)


def _pick_words(file: BinaryIO) -> Iterator[bytes]:
    """Yield the first word with each byte beyond ASCII. Two encodings that agree on these words agree on the file."""
    covered = bytes(range(0x80))
    for chunk in _read_chunks(file):
        if not chunk.translate(None, delete=covered):
            continue
        for word in _WORD.findall(chunk):
            if new_bytes := word.translate(None, delete=covered):
                covered += new_bytes
                yield word


def _find_line_not_in_utf8(file: BinaryIO) -> int:
    """Return the number of the first line with a byte that UTF-8 does not allow, or 1 if there is none."""
    with open_text(file, "utf-8", "surrogateescape") as lines:
        return next((number for number, line in enumerate(lines, 1) if _UNDECODED.search(line)), 1)
