"""Promotions for tests. They belong to the whole keyspace, so they are taken out of the settings afterwards."""

from dataclasses import replace

from store_manager.services.shop import shop


def remove_promotions():
    shop.update(lambda before: replace(before, promotions=()))
