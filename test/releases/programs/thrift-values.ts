// Encodes or decodes a struct of a generated Thrift module for each line of input, which is a `ThriftCommand`.
import { createInterface } from "node:readline";
import type { Codec } from "pipit";
import { thriftCodec } from "pipit/thrift";

export interface ThriftCommand {
  /** The file URL of the module. */
  readonly module: string;
  readonly struct: string;
  readonly protocol: "binary" | "compact";
  /** The value to encode. If its field `byId` is an array, that has the entries of a `Map`. */
  readonly value?: { readonly byId?: object; readonly [field: string]: unknown };
  /** Without a value, the bytes to decode. */
  readonly hex?: string;
}

/** Enough for the codec to switch from its interpreter to generated code. */
const decodeCount = 1000;

/** Returns the encoded value in hexadecimal, or the distinct results of decoding as JSON, with maps as objects. */
async function run({ module, struct, protocol, value, hex = "" }: ThriftCommand): Promise<unknown> {
  const structs = (await import(module)) as Record<string, Codec<unknown>>;
  const codec = thriftCodec(structs[struct] as Codec<unknown>, { protocol });
  if (value !== undefined) {
    const bytes = codec.encode(Array.isArray(value.byId) ? { ...value, byId: new Map(value.byId) } : value);
    return Buffer.from(bytes).toString("hex");
  }
  const mapAsObject = (_key: string, part: unknown): unknown => (part instanceof Map ? Object.fromEntries(part) : part);
  const decode = (): string => JSON.stringify(codec.decode(Buffer.from(hex, "hex")), mapAsObject);
  return [...new Set(Array.from({ length: decodeCount }, decode))].map((text) => JSON.parse(text) as unknown);
}

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const result = await run(JSON.parse(line) as ThriftCommand).catch((error: unknown) => ({ thrown: String(error) }));
  console.log(JSON.stringify(result));
}
