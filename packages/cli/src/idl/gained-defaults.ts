/**
 * Compares two modules that `pipit generate` wrote for `.proto` or `.thrift` files.
 * Tested in packages/cli/test/idl/generate-defaults.test.ts and thrift/generate-defaults.test.ts.
 */

/** The start of an optional field, which is a getter if its type is recursive. */
const optionalField = /(?:get )?["']?([\w$]+)["']?(?:: |\(\) \{\s*return )optional\(/.source;

/** The end of the comment that documents a default which is not applied, and the field below it. */
const absentField = new RegExp(
  String.raw`If absent, its value is [^\n]*?\s*(?:\* @deprecated[^\n]*\s*)?\*/\s*${optionalField}`,
  "g",
);

/** A field with a default, as the generator writes it. */
const fieldWithDefault = new RegExp(String.raw`${optionalField}[\w$.(), ]+\{ default: `, "g");

/**
 * The end of a message's declaration, with its full name. Declarations are never nested. The text after the last one has
 * the services, with the arguments of Thrift's functions.
 */
const endOfMessage = /\bidl:\s*\[\s*idl,\s*["']([^"']+)["']|$/g;

/** Names the fields, such as `shop.Order.paid`, that stay absent in the old module, and decode to their default in the new one. */
export function gainedDefaults(oldModule: string, newModule: string): readonly string[] {
  return [...fieldsIn(oldModule, absentField).intersection(fieldsIn(newModule, fieldWithDefault))];
}

function fieldsIn(module: string, pattern: RegExp): Set<string> {
  const fields = new Set<string>();
  let start = 0;
  for (const { index, 1: message } of module.matchAll(endOfMessage)) {
    for (const [, name] of module.slice(start, index).matchAll(pattern))
      fields.add(message === undefined ? `the argument ${name}` : `${message}.${name}`);
    start = index;
  }
  return fields;
}
