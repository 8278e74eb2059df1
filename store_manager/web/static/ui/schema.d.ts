// The types of calls, derived from build/api.d.ts, which `make lint` generates from /openapi.json?enums=closed.

import type { components, operations, paths } from "../../../../build/api.js";

export type Schema<Name extends keyof components["schemas"]> = components["schemas"][Name];
export type Operation = keyof operations;
export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
export type Path<M extends Method> = {
  [P in keyof paths]: paths[P][Lowercase<M>] extends undefined ? never : P;
}[keyof paths];

type Endpoint<M extends Method, P extends keyof paths> = NonNullable<paths[P][Lowercase<M>]>;
type Json<T> = T extends { content: { "application/json": infer Content } } ? Content : never;
type Optional<T> = { [Name in keyof T]?: T[Name] | null };

export type Result<M extends Method, P extends keyof paths> =
  Endpoint<M, P> extends { responses: infer R } ? Json<R[keyof R & (200 | 201 | 207)]> : never;

export type Options<M extends Method, P extends keyof paths> = {
  path?: Endpoint<M, P> extends { parameters: { path: infer Values } } ? Record<keyof Values, string | number> : never;
  /** Empty values are left out. */
  query?: Endpoint<M, P> extends { parameters: { query?: infer Values } } ? Optional<NonNullable<Values>> : never;
  body?: Endpoint<M, P> extends { requestBody?: infer Body } ? Json<Body> : never;
  /** Sent as it is, in place of a body. */
  file?: Blob;
  /** The idempotency key. */
  key?: string;
  /** The version that the resource must still have: an ETag, or the number in it. */
  version?: string | number | null;
  headers?: Record<string, string>;
  /** What the call does, in lines for a colleague who is asked to approve it. */
  summary?: string[];
  timeoutMs?: number;
  /** For calls in the background: a refusal asks nobody to sign in or to approve. */
  quiet?: boolean;
};
