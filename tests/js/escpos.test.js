import assert from "node:assert/strict";
import { test } from "node:test";
import { encode } from "../../store_manager/web/static/shared/equipment/escpos.js";
import { plain } from "../../store_manager/web/static/shared/equipment/layout.js";

globalThis.ImageData ??= class {}; // the encoder asks for it

/** Return the bytes of a row on 58 mm paper, one character for each. */
async function printed(text) {
  const parts = await encode([{ kind: "text", text: plain(text), amount: plain("2\u202f469,00\u00a0€") }], 32);
  return Buffer.concat(parts).toString("latin1");
}

test("a French amount stays on one line, wherever the line ends", async () => {
  for (let length = 1; length < 32; length++) {
    assert.match(await printed(`${"x".repeat(length)} 1\u202f234,50\u00a0€`), /1[ \xa0]234,50[ \xa0]\x80/);
  }
});

test("capitals keep their accents", async () => {
  assert.match(await printed("ÉÀ E\u0301"), /\xc9\xc0 \xc9/);
});

test("control characters in a name become one space", () => {
  assert.equal(plain("\u00a0Tea\x1b\x10 \n\u00a0p\u00a0"), "Tea p");
});
