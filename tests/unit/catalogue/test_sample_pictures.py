"""The pictures that the project draws for its sample products."""

from io import BytesIO

import pytest
from PIL import Image

from store_manager.services.catalogue.sample_products import PRODUCTS
from store_manager.services.samples import pictures
from store_manager.services.samples.catalogue import list_articles


@pytest.mark.slow
def test_each_sample_product_has_a_small_picture_that_only_its_variants_share():
    owners = {}
    for values, _ in (*PRODUCTS, *list_articles()):
        jpeg, name = pictures.draw(values["sku"]), values.get("family", values["name"])
        assert (Image.open(BytesIO(jpeg)).format, len(jpeg) < 16_000) == ("JPEG", True), name
        assert owners.setdefault(jpeg, name) == name
