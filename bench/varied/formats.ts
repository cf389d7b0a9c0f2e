/* oxlint-disable no-restricted-imports -- no package exports its header codecs */
import { any, array, f64, i32, Reader, string, struct, uuid, Writer } from "@pipit/codec";
import { jsonCodec } from "@pipit/codec/internal";
import { Metadata } from "@pipit/core";
import { hessian } from "@pipit/dubbo";
import { parseProto, protobuf, protoJson } from "@pipit/protobuf";
import { parseThrift, thriftCodec } from "@pipit/thrift";
import { HpackDecoder } from "../../packages/grpc/src/http2/hpack-decoder.ts";
import { writeLiterals } from "../../packages/grpc/src/http2/hpack-encoder.ts";
import { fieldsToMetadata, metadataToFields } from "../../packages/grpc/src/rules/metadata.ts";
import { borrowedPairs, readMetadata } from "../../packages/protocol/src/session/frames/metadata-pairs.ts";
import type { Data } from "./data.ts";

/** One row of the table. The result of `encode` is valid until the next call. */
export interface Format {
  encode(data: Data): unknown;
  decode(encoded: unknown): unknown;
}

interface PageCodec {
  encodeTo(writer: Writer, page: never): void;
  decodeFrom(reader: Reader): unknown;
}

const Page = struct({
  rows: array(struct({ id: i32, code: string, name: string, email: string, title: string, price: f64 })),
});
const Uuids = array(uuid);
const proto = parseProto(`syntax = "proto3";
message Row { int32 id = 1; string code = 2; string name = 3; string email = 4; string title = 5; double price = 6; }
message Page { repeated Row rows = 1; }`);
const thrift = parseThrift(`
struct Row { 1: i32 id, 2: string code, 3: string name, 4: string email, 5: string title, 6: double price }
struct Page { 1: list<Row> rows }`);
const pageJson = protoJson(Page, proto, "Page");
const pageHessian = hessian(Page);
const hpack = new HpackDecoder(8192);
const writer = new Writer(65_536);

/** All formats, by name. Those of headers include filling the `Metadata`, as a call does. */
export const formats: Readonly<Record<string, Format>> = {
  native: ofPages(Page),
  UUIDs: {
    encode: ({ uuids }) => written(() => Uuids.encodeTo(writer, uuids)),
    decode: (bytes: Uint8Array) => Uuids.decode(bytes),
  },
  CBOR: ofPages(any),
  Protobuf: ofPages(protobuf(Page, proto, "Page")),
  "Thrift binary": ofPages(thriftCodec(Page, thrift, "Page", { protocol: "binary" })),
  "Thrift compact": ofPages(thriftCodec(Page, thrift, "Page", { protocol: "compact" })),
  Hessian: {
    encode: ({ page }) => pageHessian.encode(page as never),
    decode: (bytes: Uint8Array) => pageHessian.decode(bytes),
  },
  JSON: ofPages(jsonCodec(Page)),
  ProtoJSON: { encode: ({ page }) => pageJson.encode(page as never), decode: (text: string) => pageJson.decode(text) },
  "native headers": {
    encode: (data) => borrowedPairs(metadataOf(data)),
    decode: (bytes: Uint8Array) => readMetadata(new Reader(bytes)),
  },
  "HTTP headers": {
    encode: (data) => metadataToFields(metadataOf(data)),
    decode: (fields: string[]) => fieldsToMetadata(fields),
  },
  HPACK: {
    encode: (data) => written(() => writeLiterals(writer, metadataToFields(metadataOf(data)))),
    decode: (bytes: Uint8Array) => hpack.decode(bytes, 0, bytes.length, (fields) => fieldsToMetadata(fields)),
  },
};

function ofPages(codec: PageCodec): Format {
  return {
    encode: ({ page }) => written(() => codec.encodeTo(writer, page as never)),
    decode: (bytes: Uint8Array) => codec.decodeFrom(new Reader(bytes)),
  };
}

function written(write: () => void): Uint8Array {
  writer.pos = 0;
  write();
  return writer.bytes.subarray(0, writer.pos);
}

function metadataOf({ headers }: Data): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of headers) metadata.set(name, value);
  return metadata;
}
