// Reads a list of the API as one CSV file.

import { Refused, ROOT, Unanswered } from "./calling.js";

const LINE_FEED = 10;

/** Return the whole table as a Blob, or throw Unanswered or Refused. A long table comes in parts, joined by `Link`. */
export async function readTable(path) {
  const parts = [];
  let address = ROOT + path;
  while (address) {
    const response = await fetch(address, { headers: { Accept: "text/csv" } }).catch(() => null);
    const content = response?.ok && (await response.arrayBuffer().catch(() => null));
    if (!content) {
      const problem = await response?.json().catch(() => null);
      throw problem ? new Refused(response.status, problem) : new Unanswered("");
    }
    const bytes = new Uint8Array(content);
    parts.push(parts.length ? bytes.subarray(bytes.indexOf(LINE_FEED) + 1) : bytes); // the header row comes once
    const next = response.headers.get("Link")?.match(/<([^>]*)>; rel="next"/);
    address = next && new URL(next[1], response.url);
  }
  return new Blob(parts, { type: "text/csv" });
}
