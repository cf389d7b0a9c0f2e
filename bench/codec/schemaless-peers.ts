import { deserialize, serialize } from "node:v8";
import { Decoder, Encoder } from "@msgpack/msgpack";
import { Encoder as CborEncoder } from "cbor-x";
import { Packr } from "msgpackr";
import notepack from "notepack.io";
import { outputBuffer, type Peer, type Prepared } from "./peer.ts";
import { type Shape, convert } from "./shape.ts";

interface Codec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

/** How much of an arena is filled before it is used again. */
const rewindBytes = 8192;

/** Codecs that need no schema. With shared records, the lists of keys are stored outside of the messages. */
export const schemalessPeers: readonly Peer[] = [
  {
    name: "JSON",
    prepare: (shape, value) =>
      has(shape, "u64") || has(shape, "bytes")
        ? undefined
        : {
            input: value,
            encode: (input: unknown) => Buffer.from(JSON.stringify(input), "utf8"),
            decode: (bytes) => JSON.parse((bytes as Buffer).toString("utf8")) as unknown,
          },
  },
  peer("v8", () => ({ encode: (value) => serialize(value), decode: (bytes) => deserialize(bytes) as unknown })),
  peer("msgpackr", () => packr({ useRecords: false })),
  peer("msgpackr in-band records", () => packr({ useRecords: true })),
  peer("msgpackr records", () => packr({ structures: [] })),
  peer("msgpackr records, bundled", () => packr({ structures: [], bundleStrings: true })),
  peer("cbor-x", () => withArena(new CborEncoder({ useRecords: false, mapsAsObjects: true }))),
  peer("cbor-x records", () => withArena(new CborEncoder({ structures: [] }))),
  peer("@msgpack/msgpack", (shape) => {
    const options = { useBigInt64: has(shape, "u64") };
    const [encoder, decoder] = [new Encoder(options), new Decoder(options)];
    return { encode: (value) => encoder.encodeSharedRef(value), decode: (bytes) => decoder.decode(bytes) };
  }),
  {
    name: "notepack.io",
    prepare: (shape, value) => (has(shape, "u64") ? undefined : prepared(shape, value, notepack as unknown as Codec)),
  },
];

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
  // New arrow functions for each codec, so that V8 optimizes each by itself.
  return {
    input: value,
    encode: (input: unknown) => codec.encode(input),
    decode: (bytes) => codec.decode(bytes),
    restore: (decoded) => convert(shape, decoded, { u64: (item: number | bigint) => BigInt(item), int: Number }),
  };
}

function has(shape: Shape, kind: Shape["kind"]): boolean {
  return shape.kind === kind || ("of" in shape && has(shape.of, kind));
}
