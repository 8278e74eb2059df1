"""The tutorial of version 1.3.0 imports `Page` from here. It is defined in `services.requests.paging`."""

from store_manager.services.requests.paging import Page

__all__ = ["Page"]
