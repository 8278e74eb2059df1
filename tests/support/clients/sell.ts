// Places an order, makes a sale and uploads a file, with the types that openapi-typescript generates.

import createClient from "openapi-fetch";
import type { paths } from "./store.js";

declare const process: { argv: string[] };
const [baseUrl, secret, product_id] = process.argv.slice(2);
const store = createClient<paths>({ baseUrl, headers: { Authorization: `Bearer ${secret}` } });

const order = await store.POST("/orders", { body: { items: [{ product_id, quantity: 2 }] } });
const short = await store.POST("/orders", { body: { items: [{ product_id, quantity: 999 }] } });
const sale = await store.POST("/sales", { body: { items: [{ product_id, quantity: 1 }], payments: [{ method: "CARD" }] } });
if (sale.data?.status !== "FULFILLED") throw new Error(JSON.stringify(sale.error));
const sheet = await store.POST("/spreadsheets", {
  body: "sku,name,price\nTV,Télé,1299.00\n",
  bodySerializer: (file) => file,
  headers: { "Content-Type": "application/octet-stream" },
});
console.log(JSON.stringify([order.data?.total, short.error?.code, sheet.data?.lines[0].values]));
