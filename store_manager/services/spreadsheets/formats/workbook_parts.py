"""The XML around the cells of an `.xlsx` workbook with one sheet, as ECMA-376 defines it."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

SHEET_PATH = "xl/worksheets/sheet1.xml"
SHEET_END = "</sheetData></worksheet>"

HEADER_STYLE = 1
TEXT_STYLE = 2
FIRST_AMOUNT_STYLE = 3
"""A cell names its style by its position in the list that `_make_styles` writes."""

_BOOK_PATH = "xl/workbook.xml"
_STYLES_PATH = "xl/styles.xml"

_SCHEMAS = "http://schemas.openxmlformats.org"
_MAIN = f"{_SCHEMAS}/spreadsheetml/2006/main"
_RELATIONSHIPS = f"{_SCHEMAS}/officeDocument/2006/relationships"
_CONTENT_TYPE = "application/vnd.openxmlformats-officedocument.spreadsheetml"

_TEXT_FORMAT_ID = 49
"""The built-in format `@`, with which a barcode stays text when somebody corrects it."""
_FIRST_OWN_FORMAT_ID = 164


def begin_sheet(widths: Iterable[int]) -> str:
    """Return what stands before the rows of a sheet with columns of these widths. Its first row does not scroll."""
    columns = "".join(
        f'<col min="{number}" max="{number}" width="{width}" customWidth="1"/>'
        for number, width in enumerate(widths, 1)
    )
    return (
        f'<worksheet xmlns="{_MAIN}"><sheetViews><sheetView workbookViewId="0">'
        '<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>'
        '<selection pane="bottomLeft" activeCell="A1" sqref="A1"/>'
        f"</sheetView></sheetViews><cols>{columns}</cols><sheetData>"
    )


def make_other_parts(sheet_name: str, amount_places: Sequence[int]) -> dict[str, str]:
    """Return all parts but the sheet, by path. `amount_places` has the decimal places of each style of amounts."""
    return {
        "[Content_Types].xml": (
            f'<Types xmlns="{_SCHEMAS}/package/2006/content-types">'
            '<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>'
            '<Default Extension="xml" ContentType="application/xml"/>'
            f'<Override PartName="/{_BOOK_PATH}" ContentType="{_CONTENT_TYPE}.sheet.main+xml"/>'
            f'<Override PartName="/{SHEET_PATH}" ContentType="{_CONTENT_TYPE}.worksheet+xml"/>'
            f'<Override PartName="/{_STYLES_PATH}" ContentType="{_CONTENT_TYPE}.styles+xml"/></Types>'
        ),
        "_rels/.rels": _make_relationships({"officeDocument": _BOOK_PATH}),
        "xl/_rels/workbook.xml.rels": _make_relationships(
            {"worksheet": SHEET_PATH.removeprefix("xl/"), "styles": _STYLES_PATH.removeprefix("xl/")}
        ),
        _BOOK_PATH: (
            f'<workbook xmlns="{_MAIN}" xmlns:r="{_RELATIONSHIPS}"><bookViews><workbookView/></bookViews>'
            f'<sheets><sheet name="{sheet_name}" sheetId="1" r:id="rId1"/></sheets></workbook>'
        ),
        _STYLES_PATH: _make_styles(amount_places),
    }


def _make_relationships(path_by_type: dict[str, str]) -> str:
    listed = "".join(
        f'<Relationship Id="rId{number}" Type="{_RELATIONSHIPS}/{name}" Target="{path}"/>'
        for number, (name, path) in enumerate(path_by_type.items(), 1)
    )
    return f'<Relationships xmlns="{_SCHEMAS}/package/2006/relationships">{listed}</Relationships>'


def _make_styles(amount_places: Sequence[int]) -> str:
    code_by_id = {format_id: f"{0:.{places}f}" for format_id, places in enumerate(amount_places, _FIRST_OWN_FORMAT_ID)}
    formats = "".join(f'<numFmt numFmtId="{format_id}" formatCode="{code}"/>' for format_id, code in code_by_id.items())
    styles = [
        _make_style(0),
        _make_style(_TEXT_FORMAT_ID, is_bold=True),
        _make_style(_TEXT_FORMAT_ID),
        *map(_make_style, code_by_id),
    ]
    font = '<sz val="11"/><name val="Calibri"/><family val="2"/>'
    return (
        f'<styleSheet xmlns="{_MAIN}"><numFmts count="{len(code_by_id)}">{formats}</numFmts>'
        f'<fonts count="2"><font>{font}</font><font><b/>{font}</font></fonts>'
        '<fills count="2"><fill><patternFill/></fill><fill><patternFill patternType="gray125"/></fill></fills>'
        '<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>'
        '<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>'
        f'<cellXfs count="{len(styles)}">{"".join(styles)}</cellXfs>'
        '<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>'
    )


def _make_style(format_id: int, *, is_bold: bool = False) -> str:
    return f'<xf numFmtId="{format_id}" fontId="{int(is_bold)}" fillId="0" borderId="0" xfId="0"/>'
