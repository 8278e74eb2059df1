import assert from "node:assert/strict";
import { test } from "node:test";
import {
  abandonCalls,
  call,
  callOnce,
  countSessionChange,
  hooks,
  Refused,
  serverNow,
  Unanswered,
  versionOf,
} from "../../store_manager/web/static/ui/api.js";

const json = (body, status = 200, headers = {}) => new Response(JSON.stringify(body), { status, headers });
const problem = (status, code) => json({ code, detail: code }, status);

/** Answer the next requests in this order; null is a lost response. Returns the requests as they come. */
function respond(...responses) {
  const requests = [];
  globalThis.fetch = async (address, options) => {
    requests.push({ address, ...options });
    return responses.shift() ?? Promise.reject(new TypeError("Failed to fetch"));
  };
  return requests;
}

test("only a problem below 500 that will not pass is a refusal", async () => {
  const uncertain = [
    null,
    problem(503, "OUTCOME_UNKNOWN"),
    problem(429, "TOO_MANY_REQUESTS"),
    new Response("<html>"),
    new Response("proxy", { status: 404 }),
  ];
  for (const response of uncertain) {
    respond(response);
    await assert.rejects(call("GET", "/shop"), Unanswered);
  }
  respond(problem(409, "STOCK_SHORT"));
  await assert.rejects(call("GET", "/shop"), Refused);
});

test("a call keeps its key until its outcome is known", async () => {
  const requests = respond(null, problem(401, "ACCESS_KEY_NEEDED"), json({}), problem(409, "SKU_TAKEN"), json({}));
  for (let attempt = 0; attempt < 5; attempt++) {
    await callOnce("POST", "/products", { body: { sku: "A" } }).catch(() => {});
  }
  const keys = requests.map((request) => request.headers["Idempotency-Key"]);
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 0, 0, 3, 4],
  );
});

test("an abandoned call that was booked stands in for a later one only if a person says so", async () => {
  const replayed = () => json({ number: 1 }, 201, { "Idempotency-Replayed": "true" });
  const cases = [
    { response: replayed(), isAnother: true, questions: 1, keys: [0, 0, 2], number: 2 },
    { response: replayed(), isAnother: false, questions: 1, keys: [0, 0], number: 1 },
    { response: json({ number: 1 }, 201), isAnother: true, questions: 0, keys: [0, 0], number: 1 },
  ];
  for (const { response, isAnother, ...expected } of cases) {
    const requests = respond(null, response, json({ number: 2 }, 201));
    const book = () => callOnce("POST", "/returns", { body: { items: [] } });
    let questions = 0;
    hooks.bookAgain = async () => ++questions && isAnother;
    await assert.rejects(book(), Unanswered);
    abandonCalls();
    const { number } = await book();
    const keys = requests.map((request) => request.headers["Idempotency-Key"]);
    assert.deepEqual({ questions, keys: keys.map((key) => keys.indexOf(key)), number }, expected);
  }
});

test("a call is abandoned after some minutes, but a prompt retry asks nothing", async (context) => {
  let [now, questions] = [0, 0];
  context.mock.method(Date, "now", () => now);
  hooks.bookAgain = async () => ++questions < 0;
  for (const [pauseMs, expected] of [
    [20_000, 0],
    [600_000, 1],
  ]) {
    respond(null, json({}, 201, { "Idempotency-Replayed": "true" }));
    await assert.rejects(callOnce("POST", "/returns", { body: {} }), Unanswered);
    now += pauseMs;
    await callOnce("POST", "/returns", { body: {} });
    assert.equal(questions, expected);
  }
});

test("the version of a result goes back as If-Match, also if a proxy made it weak", async () => {
  const requests = respond(json({}, 200, { ETag: 'W/"7"' }), json({}));
  const path = { product_id: "a/b" };
  const product = await call("GET", "/products/{product_id}", { path });
  await call("PATCH", "/products/{product_id}", { path, body: {}, version: versionOf(product) });
  assert.equal(requests[1].headers["If-Match"], '"7"');
  assert.ok(requests[1].address.endsWith("/products/a%2Fb"));
});

test("an approval repeats the identical request, but a quiet call asks nobody", async () => {
  hooks.approve = async () => ({ Approval: "42" });
  const requests = respond(problem(403, "OPERATION_NOT_ALLOWED"), json({}), problem(403, "OPERATION_NOT_ALLOWED"));
  await call("POST", "/sales", { body: { items: [] }, key: "k" });
  assert.deepEqual(
    [requests[1].body, requests[1].headers],
    [requests[0].body, { ...requests[0].headers, Approval: "42" }],
  );
  await assert.rejects(call("POST", "/sales", { body: {}, quiet: true }), Refused);
});

test("a read that was refused before a sign-in is sent again, but no write and no other read", async (context) => {
  const asks = [context.mock.method(hooks, "signedOut"), context.mock.method(hooks, "signIn")];
  const signedOut = () => problem(401, "ACCESS_KEY_NEEDED");
  const cases = [
    { method: "GET", first: signedOut(), outcome: "second" },
    { method: "GET", first: json({ name: "first" }), outcome: "first" },
    { method: "POST", first: signedOut(), outcome: "ACCESS_KEY_NEEDED" },
  ];
  for (const { method, first, outcome } of cases) {
    respond(first, json({ name: "second" }));
    const underWay = call(method, "/products");
    countSessionChange();
    const result = await underWay.catch((error) => ({ name: error.code }));
    assert.equal(result.name, outcome);
  }
  assert.equal(asks.flatMap((ask) => ask.mock.calls).length, 0, "whoever has just signed in is not asked again");
});

test("the session is read again if it changes between a response's headers and its body", async () => {
  const { readable, writable } = new TransformStream();
  respond(new Response(readable), json({ name: "Ada" }));
  const underWay = call("GET", "/session");
  await new Promise(setImmediate);
  countSessionChange();
  await json({ name: "Marie" }).body.pipeTo(writable);
  assert.equal((await underWay).name, "Ada");
});

test("the server's clock corrects a device that is an hour behind", async () => {
  respond(json({}, 200, { Date: new Date(Date.now() + 3600000).toUTCString() }));
  await call("GET", "/shop");
  assert.equal(Math.round((serverNow() - Date.now()) / 60000), 60);
});
