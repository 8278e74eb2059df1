// Runs before each request of the collection. It lets a write pass only if the store is one for practice.
const OWN_SKU = /^MOUSE-[0-9a-f-]{36}$/;

/** @param {string} reason */
function refuse(reason) {
  const advice =
    "The collection would change its books, so it stopped. Use a new store: `make run` in another checkout.";
  pm.test("the store is one for practice", () => pm.expect.fail(`${reason}. ${advice}`));
  pm.execution.setNextRequest(null);
  pm.execution.skipRequest();
}

/** @param {string} path @param {(response: StoreResponse) => void} then */
function read(path, then) {
  const key = pm.variables.get("access_key");
  const header = key ? { Authorization: `Bearer ${key}` } : {};
  pm.sendRequest({ url: pm.variables.replaceIn(`{{baseUrl}}${path}`), header }, (error, response) => {
    if (error || response.code !== 200)
      refuse(`This shop may be in use: GET ${path} failed (${error || response.code})`);
    else then(response.json());
  });
}

if (pm.request.method !== "GET") {
  read("/shop", (shop) => {
    if (shop.version > 0) return refuse("This shop is in use: somebody has changed its settings");
    read("/orders?limit=100", ({ orders }) => {
      const other = orders.find((order) => !order.lines.some((line) => OWN_SKU.test(line.sku)));
      if (other) refuse(`This shop is in use: the collection did not make order ${other.order_id}`);
    });
  });
}
