"""Any photo becomes a small upright JPEG, or is refused for a reason, in bounded memory."""

import struct
from io import BytesIO

import pytest
from PIL import Image

from store_manager.errors import RequestInvalid
from store_manager.services.catalogue import photos
from store_manager.utils import child_processes
from tests.support.plugins.skips import needs_linux


def save(image, kind, **options):
    image.save(file := BytesIO(), kind, **options)
    return file.getvalue()


def resized(file):
    return Image.open(BytesIO(photos.resize(file)))


def exif_of(*tags, data=b""):
    entries = b"".join(struct.pack("<HHLL", *tag) for tag in tags)
    return b"Exif\0\0II*\0" + struct.pack("<LH", 8, len(tags)) + entries + bytes(4) + data


def test_a_photo_is_turned_although_its_other_tags_have_unusual_types():
    exif = exif_of((274, 3, 1, 6), (282, 2, 4, int.from_bytes(b"abc\0", "little")), (296, 2, 2, 65))
    assert resized(save(Image.new("RGB", (40, 30)), "JPEG", exif=exif, dpi=(72, 72))).size == (30, 40)


@pytest.mark.parametrize("width", [256, 3400])
def test_a_png_of_16_bits_keeps_its_greys_and_its_transparency(width):
    image = Image.new("I;16", (width, 64), 0x8000)
    image.paste(Image.new("I;16", (width // 4, 64), 0x1000))
    photo = resized(save(image, "PNG", transparency=0x1000)).convert("L")
    assert [photo.getpixel((x, 5)) for x in (0, photo.width - 1)] == pytest.approx([255, 128], abs=2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mode", "size", "kind"),
    [("RGB", (8160, 6120), "JPEG"), ("RGBA", (5760, 4320), "PNG"), ("RGB", (3360, 2520), "WEBP")],
)
def test_the_largest_usual_photos_fit_into_the_memory(mode, size, kind):
    photo = resized(save(Image.new(mode, size, "red"), kind, compress_level=1, method=0))
    assert photo.size == (800, 600)
    assert photo.getpixel((799, 599)) == pytest.approx((255, 0, 0), abs=3)


def test_a_progressive_jpeg_is_measured_at_its_full_size():
    file = save(Image.new("RGB", (120, 90)), "JPEG", progressive=True)
    with pytest.raises(RequestInvalid, match="at most 46,666,666 pixels, as a progressive JPEG"):
        photos.resize(file.replace(struct.pack(">BHH", 8, 90, 120), struct.pack(">BHH", 8, 9000, 12000)))


def test_a_large_webp_is_refused_with_its_limit_and_a_way_out():
    file = save(Image.new("1", (4032, 3024)), "WEBP", lossless=True, method=0, quality=0)
    with pytest.raises(RequestInvalid, match=r"at most 8,500,000 pixels, as a WebP: .* save it as a plain JPEG"):
        photos.resize(file)


@needs_linux
def test_the_child_process_gets_no_more_memory_than_its_limit():
    assert child_processes.call(bytearray, 3) == bytearray(3)
    with pytest.raises(MemoryError):
        child_processes.call(bytearray, child_processes.MAX_MEMORY_BYTES)
