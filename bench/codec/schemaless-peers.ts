import { Encoder as CborEncoder } from "cbor-x";
import { Packr } from "msgpackr";
import { outputBuffer, type Peer, type Prepared } from "./peer.ts";
import { type Shape, convert } from "./shape.ts";

interface Codec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

/** How much of an arena is filled before it is used again. */
const rewindBytes = 8192;

/** Codecs that need no schema. */
export const schemalessPeers: readonly Peer[] = [
  peer("msgpackr", (shape) => packr(recordOptions(shape))),
  peer("msgpackr with bundled strings", (shape) => packr({ ...recordOptions(shape), bundleStrings: true })),
  peer("cbor-x", (shape) => withArena(new CborEncoder(recordOptions(shape)))),
  peer("JSON", () => ({
    encode: (value) => Buffer.from(JSON.stringify(value)),
    decode: (bytes) => JSON.parse((bytes as Buffer).toString()) as unknown,
  })),
];

/** Shared records store the lists of keys outside of the messages. Keys that are data must be in the message. */
function recordOptions({ kind }: Shape): { useRecords: false } | { structures: never[] } {
  return kind === "record" ? { useRecords: false } : { structures: [] };
}

function packr(options: ConstructorParameters<typeof Packr>[0]): Codec {
  return withArena(new Packr({ int64AsType: "bigint", ...options }));
}

/** Reuses one buffer, as the READMEs of msgpackr and cbor-x advise. Since `useBuffer` takes time too, small messages share one call. */
function withArena(codec: Codec): Codec {
  const arena = outputBuffer();
  let usedBytes = rewindBytes;
  return {
    encode(value) {
      if (usedBytes >= rewindBytes) {
        // The types of cbor-x lack this method.
        (codec as Packr).useBuffer(arena);
        usedBytes = 0;
      }
      const bytes = codec.encode(value);
      usedBytes += bytes.length;
      return bytes;
    },
    decode: codec.decode.bind(codec),
  };
}

function peer(name: string, make: (shape: Shape) => Codec): Peer {
  return { name, prepare: (shape, value) => prepared(shape, value, make(shape)) };
}

function prepared(shape: Shape, value: unknown, codec: Codec): Prepared {
  return {
    input: value,
    encode: (input: unknown) => codec.encode(input),
    decode: (bytes) => codec.decode(bytes),
    restore: (decoded) => convert(shape, decoded, { u64: (item: number | bigint) => BigInt(item), int: Number }),
  };
}
