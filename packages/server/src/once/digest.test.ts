import assert from "node:assert/strict";
import crypto from "node:crypto";
import { test } from "node:test";
import { sha256Hex } from "./digest.ts";

/** The first example of SHA-256 in FIPS 180-2, appendix B. */
const digestOfAbc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

test("the digest is the same without crypto.hash, as before Node 20.12", (t) => {
  assert.equal(sha256Hex("abc"), digestOfAbc);
  const { hash } = crypto;
  t.after(() => Object.assign(crypto, { hash }));
  Object.assign(crypto, { hash: undefined });
  assert.deepEqual([sha256Hex("abc"), sha256Hex(Buffer.from("abc"))], [digestOfAbc, digestOfAbc]);
});
