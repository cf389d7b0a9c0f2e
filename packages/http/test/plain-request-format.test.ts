import assert from "node:assert/strict";
import { test } from "node:test";
import { jsonVariants } from "@pipit/codec/internal";
import { z } from "zod";
import { plainRequestFormat } from "../src/formats/plain-request.ts";

const { plain } = jsonVariants(undefined);

test("requests to a schema without dates and bigints are not walked", () => {
  assert.equal(plainRequestFormat(plain, z.object({ tags: z.array(z.string()).optional() })), plain);
});

test("the search for dates ends in an endless schema", () => {
  const endless = (): z.ZodType =>
    z.object({
      get next() {
        return endless().optional();
      },
    });
  assert.notEqual(plainRequestFormat(plain, endless()), plain);
});
