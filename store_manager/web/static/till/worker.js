// The till's service worker. It keeps one release of the page, and never touches requests to the API or IndexedDB.
//
// The server puts `RELEASE` in front of this file, so each release is a new worker. A worker takes over only once it
// has every file with the right hash. So a page never mixes two releases, even while servers are being upgraded.

/** @type {{name: string, pages: string[], files: Record<string, string>}} */
const release = /** @type {any} */ (self).RELEASE;
/** TypeScript can't check the globals of a page and of a worker in one project. @type {any} */
const worker = self;

const PREFIX = `counter ${location.pathname} `;
const CACHE = PREFIX + release.name;
const addressOf = (/** @type {string} */ path) => new URL(path, location.href).href;
const FILES = new Set(Object.keys(release.files).map(addressOf));

async function install() {
  const cache = await caches.open(CACHE);
  const files = Object.entries(release.files).map(
    ([path, integrity]) => new Request(path, { integrity, cache: "no-cache" }),
  );
  await cache.addAll(files);
  for (const path of release.pages) {
    const response = await fetch(path);
    if (!response.ok || response.headers.get("X-Page-Release") !== release.name) {
      throw new Error(`${path} is of another release`);
    }
    await cache.put(path, response);
  }
  await worker.skipWaiting();
}

async function activate() {
  const older = (await caches.keys()).filter((name) => name.startsWith(PREFIX) && name !== CACHE);
  await Promise.all(older.map((name) => caches.delete(name)));
  await worker.clients.claim();
}

/** Return the address under which the cache has a request's response, if it has one. @param {Request} request */
function cachedAddressOf(request) {
  const address = new URL(request.url);
  const page = release.pages.find((path) => addressOf(path) === address.origin + address.pathname);
  if (page) {
    const inLanguage = `${page}?lang=${address.searchParams.get("lang")}`;
    return addressOf(release.pages.includes(inLanguage) ? inLanguage : page);
  }
  return FILES.has(request.url) ? request.url : undefined;
}

/** Tell whether the cache has all that the page needs to open. A browser may delete it. */
async function hasFiles() {
  const stored = new Set((await (await caches.open(CACHE)).keys()).map((request) => request.url));
  return [...FILES, ...release.pages.map(addressOf)].every((address) => stored.has(address));
}

worker.addEventListener("message", (/** @type {any} */ event) =>
  event.waitUntil(hasFiles().then((has) => event.ports[0]?.postMessage(has))),
);
worker.addEventListener("install", (/** @type {any} */ event) => event.waitUntil(install()));
worker.addEventListener("activate", (/** @type {any} */ event) => event.waitUntil(activate()));
worker.addEventListener("fetch", (/** @type {any} */ event) => {
  const address = event.request.method === "GET" && cachedAddressOf(event.request);
  if (address) {
    const cached = caches.match(address, { cacheName: CACHE, ignoreVary: true });
    event.respondWith(cached.catch(() => undefined).then((response) => response ?? fetch(event.request)));
  }
});
