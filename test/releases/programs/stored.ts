// Prints messages of each type as they are stored, and reads those that it is given as a line. Answers with what it could not read.
import { createInterface } from "node:readline";
import * as p from "pipit";
import { types } from "./stored-types.ts";

/** A message as it is stored, with the schema that wrote it. */
export interface Stored {
  readonly type: string;
  readonly schema: p.Schema;
  readonly fingerprint: string;
  readonly hex: readonly string[];
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

const stored = Object.entries(types).map(([type, [codec, ...values]]): Stored => {
  const hex = values.map((value) => hexOf(codec.encode(value as never)));
  return { type, schema: codec.schema, fingerprint: p.fingerprintOf(codec), hex };
});
console.log(JSON.stringify(stored));

for await (const line of createInterface(process.stdin)) {
  const unread: string[] = [];
  for (const { type, schema, fingerprint, hex } of JSON.parse(line) as readonly Stored[]) {
    const codec = types[type]?.[0] as p.Codec<unknown>;
    const writer = p.codecFromSchema(schema);
    if (p.fingerprintOf(codec) !== fingerprint || p.fingerprintOf(writer) !== fingerprint)
      unread.push(`${type}: fingerprint`);
    for (const each of hex) {
      const bytes = Buffer.from(each, "hex");
      // By its own declaration, by the stored schema, and as an older version.
      for (const decoder of [codec, writer, p.readerOf(codec, schema)]) {
        if (hexOf(codec.encode(decoder.decode(bytes))) !== each) unread.push(`${type}: ${each.slice(0, 40)}`);
      }
    }
  }
  console.log(JSON.stringify(unread));
}
