/** The 64-bit integers of IDL files. */
import { expected } from "../bytes/fault.ts";
import { converted } from "../engine/converted.ts";
import type { Codec } from "../engine/types.ts";
import { parseInt64 } from "../engine/values.ts";
import type { DenseList } from "../lists/dense-list.ts";
import { i64List, u64List } from "../lists/list-pairs.ts";
import { i64, u64 } from "./numbers.ts";
import { string } from "./scalars.ts";

function acceptingNumbers(type: "i64" | "u64", codec: Codec<bigint>, list: DenseList): Codec<bigint, bigint | number> {
  return converted(codec, {
    list,
    send: (value) => (Number.isSafeInteger(value) ? BigInt(value as number) : value),
    describe(schemas) {
      schemas.acceptsNumbers = true;
      return type;
    },
  });
}

/** Like `i64`, and encoding also accepts a safe integer `number`. Decodes to a `bigint`. */
export const int64: Codec<bigint, bigint | number> = /* @__PURE__ */ acceptingNumbers("i64", i64, i64List);
/** Like `u64`, and encoding also accepts a safe integer `number`. Decodes to a `bigint`. */
export const uint64: Codec<bigint, bigint | number> = /* @__PURE__ */ acceptingNumbers("u64", u64, u64List);

/** Matches nearly all 64-bit integers as `String` prints them. This is several times faster than parsing a bigint. */
const commonDecimal = /^(?:[1-9]\d{0,18}|0|-[1-9]\d{0,17}|-[1-8]\d{18}|1[0-7]\d{18})$/;

function toDecimal(value: unknown): string {
  if (typeof value === "string" && commonDecimal.test(value)) return value;
  return String(parseInt64(value) ?? expected("int64String", value));
}

/** A signed or unsigned 64-bit integer as a decimal string. Encoding also accepts a `bigint` or a safe `number`. */
export const int64String: Codec<string, string | bigint | number> = /* @__PURE__ */ converted(string, {
  send: toDecimal,
  receive: toDecimal,
  describe: () => "int64String",
  zero: "0",
  // The text of saved code must not change, and reads this type as any string.
  isCheckedLater: true,
});
