"""What a newcomer meets in Swagger: the main groups first, and steps that lead to a sale."""

import json
import re
from uuid import uuid4

from store_manager.app import create_app


def test_the_steps_of_the_introduction_make_a_sale(settings, database):
    client = create_app(settings, database).test_client()
    swagger = client.get("/swagger.json").json
    assert [tag["name"] for tag in swagger["tags"][:4]] == ["products", "stocks", "orders", "sales"]
    text = swagger["info"]["description"].replace("FIRST-1", uuid4().hex)
    product_id, answers = "", []
    for method, path, link, body in re.findall(r"\[(\w+) (/\S+)\]\((\S+)\)(?: with\s+`(.+?)`)?", text):
        operation = swagger["paths"][path][method.lower()]
        assert link == f"#/{operation['tags'][0]}/{operation['operationId']}"
        sent = json.loads(body.replace("PRODUCT_ID", product_id)) if body else None
        answers.append(client.open(path.format(product_id=product_id), method=method, json=sent))
        product_id = answers[0].json["product_id"]
    assert [answer.status_code for answer in answers] == [201, 201, 201, 200]
    assert (answers[2].json["status"], answers[3].json["available"]) == ("FULFILLED", 8)
