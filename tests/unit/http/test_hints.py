"""The first tries of somebody who knows other APIs are told what works here."""

import pytest

ID = "0f8fad5b-d9cb-469f-a165-70867728950e"


@pytest.mark.parametrize(
    ("call", "status", "hint"),
    [
        ("GET /customers", 404, "Customers are at /users."),
        (f"GET /api/v1/Customers/{ID}", 404, "Customers are at /users."),
        ("GET /product", 404, "Did you mean /products?"),
        ("GET /api/orders/", 404, "Did you mean /orders?"),
        ("GET /catalog", 404, "Did you mean /catalogue?"),
        (f"GET /stock/{ID}", 404, "Did you mean /stocks/{product_id}?"),
        ("GET /margins", 404, "Did you mean /orders/reports/margins?"),
        ("GET /api", 404, "/swagger lists all endpoints."),
        ("GET /weather", 404, "/swagger lists all endpoints."),
        ("POST /tills", 405, "with PATCH /shop."),
        ("GET /sales", 405, "which GET /orders lists."),
        (f"PUT /products/{ID}", 405, "This path takes DELETE, GET, PATCH."),
    ],
)
def test_a_wrong_path_or_method_is_told_the_right_one(client, call, status, hint):
    method, path = call.split()
    response = client.open(path, method=method)
    assert response.status_code == status
    assert response.json["detail"].endswith(hint)


@pytest.mark.parametrize(
    ("url", "hint"),
    [
        ("/products?sort=name", "GET /catalogue"),
        ("/users?orderBy=name", "sort them yourself"),
        ("/products?count=true", "count their entries"),
        ("/products/count", "count their entries"),
        ("/products/TEA-1", "GET /products?sku="),
        ("/orders/WEB-1", "GET /orders?reference="),
        ("/orders?sku=TEA-1", "GET /stocks/{product_id}/movements"),
        ("/orders?page=2", "`next` as `cursor`"),
        ("/orders?updated_at_min=2026-11-22", "GET /events?since="),
        ("/products?fields=sku", "X-Fields"),
    ],
)
def test_a_parameter_of_other_apis_is_refused_with_the_way_that_works(client, url, hint):
    [error] = client.get(url).json["errors"]
    assert hint in error["message"]


def test_a_field_that_only_the_response_has_is_called_read_only(client):
    errors = client.patch(f"/products/{ID}?currency=CAD", json={"product_id": ID, "colour": "red"}).json["errors"]
    assert {one["param"]: one["message"].partition(";")[0] for one in errors} == {
        "currency": "is unknown",
        "product_id": "is read-only here",
        "colour": "is unknown",
    }
    assert "price" in errors[1]["message"]
