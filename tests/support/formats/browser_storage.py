"""Copies what a site has left in a browser, and plants the copy in another one."""

READ = """
const end = (request) => new Promise((go) => { request.onsuccess = () => go(request.result); });
const refuseLoss = (_, value) => {
  if (value instanceof Object && !Array.isArray(value) && value.constructor !== Object) throw Error(`${value}`);
  return value;
};
async function read() {
  const databases = {};
  for (const { name } of await indexedDB.databases()) {
    const database = await end(indexedDB.open(name));
    databases[name] = { version: database.version, tables: {} };
    for (const table of database.objectStoreNames) {
      const store = database.transaction(table).objectStore(table);
      const [keys, values] = await Promise.all([end(store.getAllKeys()), end(store.getAll())]);
      databases[name].tables[table] = keys.map((key, place) => [key, values[place]]);
    }
    database.close();
  }
  return JSON.stringify({ local: { ...localStorage }, session: { ...sessionStorage }, databases }, refuseLoss);
}
read().then(arguments[0], (error) => arguments[0](String(error)));
"""
PLANT = """
const [text, done] = arguments, { local, session, databases } = JSON.parse(text);
Object.assign(localStorage, local);
Object.assign(sessionStorage, session);
const plant = ([name, { version, tables }]) => new Promise((go) => {
  const request = indexedDB.open(name, version);
  request.onupgradeneeded = () => {
    for (const [table, entries] of Object.entries(tables)) {
      const store = request.result.createObjectStore(table);
      entries.forEach(([key, value]) => store.put(value, key));
    }
  };
  request.onsuccess = () => go(request.result.close());
});
Promise.all(Object.entries(databases).map(plant)).then(() => done());
"""
WITHOUT_SCRIPTS = "/livez"


def read(page):
    """Return the storage as the text of JSON, because the driver would sort the fields of a stored request."""
    page.wait_for_disk()
    page.driver.get(page.site.address + WITHOUT_SCRIPTS)
    text = page.driver.execute_async_script(READ)
    assert text.startswith("{"), text
    return text


def plant(page, storage):
    page.driver.get(page.site.address + WITHOUT_SCRIPTS)
    page.driver.execute_async_script(PLANT, storage)
