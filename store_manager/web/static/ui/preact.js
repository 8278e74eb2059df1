// The only module that names the fetched files. Their types are in preact.d.ts.

export * from "../vendor/hooks.js";
export * from "../vendor/preact.js";
