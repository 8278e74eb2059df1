// A misspelt status or reason does not compile, and an order with a status of a later release is read.

import createClient from "openapi-fetch";
import type { components, paths } from "./store.js";

type Schema = components["schemas"];

export const typos = (all: { [Name in keyof Schema]: Schema[Name] }) => [
  all.Order.status === "CONFIRMED",
  // @ts-expect-error: misspelt, as are the following
  all.Order.status === "CONFIRMD",
  // @ts-expect-error
  all.OrderPage.orders[0].status === "PAYED",
  // @ts-expect-error
  all.PurchaseOrder.status === "SEND",
  // @ts-expect-error
  all.Transfer.status === "CLOSE",
  // @ts-expect-error
  all.Mail.status === "FAILD",
  // @ts-expect-error
  all.Movement.reason === "DAMAGE",
  // @ts-expect-error
  all.Problem.code === "STOK_SHORT",
];

const laterStore = createClient<paths>({ baseUrl: "http://127.0.0.1", fetch: async () => Response.json({ status: "ON_HOLD" }) });
const order = await laterStore.GET("/orders/{order_id}", { params: { path: { order_id: "1" } } });
console.log(order.data?.status);
