"""The text of a description that a web shop has exported as HTML."""

import re
from html import unescape

_BLOCKS = "p|br|div|li|ul|ol|tr|table|blockquote|section|h[1-6]"
_HTML = re.compile(rf"</?(?:{_BLOCKS}|span|strong|em|b|i|a|img|meta)(?:\s[^<>]*)?/?>", re.IGNORECASE)
_HIDDEN = re.compile(r"<(script|style)\b.*?(?:</\1>|\Z)|<!--.*?(?:-->|\Z)", re.IGNORECASE | re.DOTALL)
_BREAK = re.compile(rf"</?(?:{_BLOCKS})\b[^<>]*>|\\n", re.IGNORECASE)
_TAG = re.compile(r"</?[A-Za-z][^<>]*>")
_ENTITY = re.compile(r"&#?\w{2,8};")


def plain_text(text: str) -> str:
    """Return a text without its tags and entities. Text such as `5 < 6` or `R&D` stays as it is."""
    if _HTML.search(text):
        lines = _TAG.sub("", _BREAK.sub("\n", _HIDDEN.sub("", text)).replace("</td>", " ")).splitlines()
        text = "\n".join(" ".join(line.split()) for line in lines if line.strip())
    return _ENTITY.sub(lambda found: unescape(found[0]), text).strip()
