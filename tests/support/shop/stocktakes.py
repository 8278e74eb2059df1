"""Stocktakes through the API, for tests."""

from uuid import UUID


class Stocktake:
    """A new stocktake. Each step returns the body of its response."""

    def __init__(self, api, **body):
        self.api = api
        self.id = UUID(api.post("/stocktakes", body, status=201)["stocktake_id"])
        self.url = f"/stocktakes/{self.id}"

    @staticmethod
    def refusal(api, **body):
        """Return why such a stocktake can't start."""
        return api.send("POST", "/stocktakes", name="Refused", **body).json

    def count(self, *items, **body):
        return self.api.call("POST", f"{self.url}/shelves", items=items, **body)

    def book(self, status=200, **body):
        """Send the booking until it has ended."""
        while (stocktake := self.api.send("POST", f"{self.url}/booking", **body)).status_code == 202:
            pass
        assert stocktake.status_code == status, stocktake.json
        return stocktake.json

    def list(self, part, limit=100):
        """Return all pages of `differences` or `uncounted`."""
        entries, query = [], f"limit={limit}"
        while True:
            page = self.api.get(f"{self.url}/{part}?{query}")
            entries += page["stocks" if part == "uncounted" else part]
            if not page["next"]:
                return entries
            query = f"limit={limit}&cursor={page['next']}"
