import { numberOf, tablesOf } from "../engine/enums.ts";
import { assertOptions } from "../support/assert-options.ts";
import { converted } from "../engine/converted.ts";
import type { Schema } from "../engine/schema.ts";
import { i32List } from "../lists/list-groups.ts";
import type { EnumerationCodec } from "./enumeration.ts";
import { i32 } from "./numbers.ts";

/**
 * An enum with numbers, as in Protobuf and Thrift. A number decodes to its first name, and stays a number if it has
 * none, so values that a newer peer added are read and written back unchanged. It is sent as an `i32`.
 *
 * @example
 * const Status = openEnumeration({ unspecified: 0, paid: 1 }); // "unspecified" | "paid" | number
 * @param options.name the type name for other formats, such as the Java enum class `org.acme.Status`
 */
export function openEnumeration<const V extends Readonly<Record<string, number>>>(
  values: V,
  options: { readonly name?: string | undefined } = {},
): EnumerationCodec<`${keyof V & (string | number)}` | number> {
  const choices = Object.entries(values).map(([name, number]) => ({ name, number }));
  if (choices.some(({ number }) => (number | 0) !== number)) {
    throw new TypeError("openEnumeration takes an object whose values are 32-bit integers");
  }
  assertOptions("openEnumeration", options, "name");
  const { name } = options;
  const { numbers, names } = tablesOf({ choices });
  const named = name === undefined ? {} : { name };
  const schema: Schema = { type: "enumeration", of: [...numbers.keys()], numbers: [...numbers.values()], ...named };
  return converted(i32, {
    list: i32List,
    send: (value) => numberOf(numbers, value, true),
    receive: (number) => names.get(number as number) ?? number,
    describe: () => schema,
    zero: names.get(0),
  });
}
