"""Places an order and uploads a file, with the package that openapi-python-client generates."""

import json
import sys
from io import BytesIO
from uuid import UUID

from store_client import AuthenticatedClient
from store_client.api.orders import place_order
from store_client.api.spreadsheets import read_spreadsheet
from store_client.models import NewOrderItem, OrderNew, Problem
from store_client.types import File

url, secret, product_id = sys.argv[1:]
store = AuthenticatedClient(url, token=secret, raise_on_unexpected_status=True)

order, short = (
    place_order.sync(client=store, body=OrderNew(items=[NewOrderItem(product_id=UUID(product_id), quantity=quantity)]))
    for quantity in (2, 999)
)
assert Problem.from_dict(short.to_dict() | {"code": "OF_A_LATER_RELEASE"}).code == "OF_A_LATER_RELEASE"
sheet = read_spreadsheet.sync(client=store, body=File(BytesIO("sku,name,price\nTV,Télé,1299.00\n".encode())))
json.dump([order.total, short.code, sheet.lines[0].values.to_dict()], sys.stdout)
