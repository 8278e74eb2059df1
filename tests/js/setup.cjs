// Browsers have this global. Node.js 18, which Debian 12 ships, does not.
globalThis.crypto ??= require("node:crypto").webcrypto;
