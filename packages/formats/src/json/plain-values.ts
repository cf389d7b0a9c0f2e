// Tested in packages/http/test/plain-requests.test.ts and packages/cli/test/validators/zod.test.ts.
import { fromBase64 } from "@pipit/codec/internal";
import { parseDate } from "./leaves.ts";
import { maxBigintDigits } from "./typed-values.ts";

/**
 * Converts the string that stands for a `date`, `bigint` or `uint8array` in plain JSON (docs/json.md). Returns undefined
 * for any other type or value, which a validator then explains.
 */
export function fromPlainText(type: string, json: unknown): Date | bigint | Uint8Array | undefined {
  if (typeof json !== "string") return undefined;
  if (type === "date") return parseDate(json);
  if (type === "uint8array") return fromBase64(json);
  // Parsing a bigint takes more than linear time.
  return type === "bigint" && json.length <= maxBigintDigits + 1 && /^-?\d+$/.test(json) ? BigInt(json) : undefined;
}
