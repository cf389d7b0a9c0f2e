import { canonical, type Schema } from "../engine/schema.ts";
import { sha256 } from "./sha256.ts";

interface Encoder {
  encode(text: string): Uint8Array;
}

/**
 * The first 64 bits, as 16 hex digits, of the SHA-256 of a codec's canonical schema: its names, order and types as
 * compact JSON (docs/spec/codec-format.md, section 8). Not cached. It is a function instead of a method so that bundlers can
 * drop it (docs/decisions/0004-codec-size.md).
 *
 * @throws TypeError if `codec` has no schema
 */
export function fingerprintOf(codec: { readonly schema: Schema }): string {
  const schema: Schema | undefined = codec?.schema;
  if (schema === undefined) {
    throw new TypeError(
      "fingerprintOf takes a codec, got a value without a schema. " +
        "If it is a result of versioned() or migrated(), pass the codec inside",
    );
  }
  return shortHash(JSON.stringify(canonical(schema)));
}

/** First 64 bits, as 16 hex digits, of SHA-256 over `text` in UTF-8. */
export function shortHash(text: string): string {
  const { TextEncoder } = globalThis as unknown as { readonly TextEncoder: new () => Encoder };
  const [a, b] = sha256(new TextEncoder().encode(text));
  return [a, b].map((word) => ((word as number) >>> 0).toString(16).padStart(8, "0")).join("");
}
