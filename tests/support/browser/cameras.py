"""What a camera sees of a barcode."""

from PIL import Image, ImageDraw, ImageFilter

from store_manager.controllers.shop.barcode_images import encode_128


def photograph(code):
    """Return a tilted, blurred, grey picture of 640 by 480 pixels."""
    picture, modules = Image.new("L", (640, 480), 220), encode_128(code)
    for place, module in enumerate(modules):
        left = 320 - 3 * len(modules) // 2 + 3 * place
        if module == "1":
            ImageDraw.Draw(picture).rectangle((left, 150, left + 2, 330), 30)
    return picture.rotate(6, Image.Resampling.BILINEAR, fillcolor=220).filter(ImageFilter.GaussianBlur(0.7))
