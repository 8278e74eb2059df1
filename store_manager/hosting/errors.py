"""Errors in setting up a shop's machines."""

from store_manager.errors import StoreError


class DeploymentInvalid(StoreError):
    """The addresses or files that were given can't make a working shop."""

    code = "DEPLOYMENT_INVALID"
