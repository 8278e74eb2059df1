// Runs before each request of the collection. It lets a write pass only if the store is one for practice,
// and tells what to send first if a variable is missing.
const [folder, requestName] = pm.execution.location.slice(-2);
const title = `${folder} > ${requestName}`;
const isDailyWork = folder === COLLECTION.dailyWork;
const beginning = COLLECTION.savedBy.shop_name;
const SKU_OF_DAILY_WORK = /^MOUSE-[0-9a-f-]{36}$/;

/** @param {string} check @param {string} message */
function stop(check, message) {
  console.error(message);
  pm.test(check, () => pm.expect.fail(message));
  pm.execution.setNextRequest(null);
  pm.execution.skipRequest();
}

/** @param {string} reason */
function refuse(reason) {
  const advice = isDailyWork
    ? "To write into it, set the collection's variable `allow_writes` to `yes`."
    : "The examples would change its books, so they stopped. Use Daily work, or a new store of `make run`.";
  stop("the store is one for practice", `${reason}. ${advice}`);
}

/** @param {string} earlier */
function askFor(earlier) {
  stop("the earlier requests were sent", `First send "${earlier}", and the requests after it in that folder.`);
}

/** @param {string} path @param {(response: StoreResponse) => void} then */
function read(path, then) {
  const key = pm.variables.get("access_key");
  const header = { "X-Request-ID": "postman-guard", ...(key ? { Authorization: `Bearer ${key}` } : {}) };
  pm.sendRequest({ url: pm.variables.replaceIn(`{{baseUrl}}${path}`), header }, (error, response) => {
    if (error) stop("the store responds", `The store at \`baseUrl\` does not respond (${error.message}).`);
    else if (response.code === 401)
      stop("the store lets you in", "This store has access keys. Set the variable `access_key` to an owner's key.");
    else if (response.code !== 200) refuse(`This shop may be in use: GET ${path} failed (${response.code})`);
    else then(response.json());
  });
}

/** Only the sample and Daily work may have left something. @param {() => void} then */
function requireNoRecords(then) {
  read("/orders?limit=100", ({ orders }) => {
    const order = orders.find(({ lines }) => !lines.some(({ sku }) => SKU_OF_DAILY_WORK.test(sku)));
    if (order) return refuse(`This shop is in use: the collection did not make order ${order.order_id}`);
    read("/products?limit=100", ({ products }) => {
      const product = products.find(({ sku }) => !SKU_OF_DAILY_WORK.test(sku) && !COLLECTION.sampleSkus.includes(sku));
      if (product) return refuse(`This shop is in use: the collection did not make the product ${product.sku}`);
      then();
    });
  });
}

/** @param {() => void} then */
function requirePracticeStore(then) {
  read("/shop", (shop) => {
    const isOfExamples = shop.name === COLLECTION.shopName;
    const isOfThisRun = isOfExamples && pm.variables.get("shop_name") && title !== beginning;
    if (isOfThisRun) return then();
    if (isOfExamples) return refuse("The examples have already run on this store, which `make reset` empties");
    if (shop.version > 0) return refuse("This shop is in use: somebody has changed its settings");
    if (isDailyWork) return then();
    requireNoRecords(() => (title === beginning ? forgetFormerStore() : askFor(beginning)));
  });
}

function forgetFormerStore() {
  for (const variable of Object.keys(COLLECTION.savedBy)) pm.collectionVariables.set(variable, "");
}

function requireVariables() {
  const used = Array.from(JSON.stringify(pm.request).matchAll(/{{(\w+)}}/g), (found) => found[1]);
  const missing = used.find((variable) => variable in COLLECTION.savedBy && !pm.variables.get(variable));
  if (missing) askFor(COLLECTION.savedBy[missing]);
}

/** @param {string} option */
function isChosen(option) {
  const value = pm.variables.get(option);
  return option.startsWith("allow_") ? value === "yes" : Boolean(value);
}

const missingOption = COLLECTION.needs[title]?.find((option) => !isChosen(option));
if (missingOption) {
  console.warn(`Skipped "${title}". ${COLLECTION.options[missingOption]}`);
  pm.execution.skipRequest();
} else if (pm.request.method === "GET" || (isDailyWork && isChosen("allow_writes"))) {
  requireVariables();
} else {
  requirePracticeStore(requireVariables);
}
