// Random schemas with valid and damaged JSON: decoding gives a CodecError, or a value that the binary codec accepts unchanged.
import assert from "node:assert/strict";
import { type Codec, isCodecError, Reader, Writer } from "@pipit/codec";
import { jsonCodec } from "../src/json/json-codec.ts";
import { below, mutate, pick, type Random } from "../../codec/fuzz/support/random.ts";
import { randomCodec } from "../../codec/fuzz/support/random-codec.ts";

const mutantsPerRound = 10;
const oddValues = `null true -0 0.5 256 -1 1e999 9007199254740993 [] [[]] {} {"__proto__":{"a":1}} {"toJSON":1}
  "" "NaN" "AA" "-1" "constructor" "2030-02-30T00:00:00Z" {"type":"only"}`.split(/\s+/);

/** Tests one schema with one value. */
export function round(random: Random): void {
  const { codec, sample } = randomCodec(random);
  const json = jsonCodec(codec);
  const value = sample();
  const writer = new Writer();
  try {
    json.encodeTo(writer, value);
  } catch (error) {
    // A random value of `any` may contain bytes, NaN or undefined.
    if (isCodecError(error) && JSON.stringify(codec.schema).includes('"any"') && error.code === "type") return;
    throw error;
  }
  const bytes = writer.take();
  const text = json.stringify(value);
  assert.deepEqual(comparable(json.decodeFrom(new Reader(bytes))), comparable(value), text);
  const tokens = [...text.matchAll(/"(?:[^"\\]|\\.)*"(?!:)|(?<=[:,[]|^)[\w.+-]+|\[\]|\{\}/g)];
  for (let i = 0; i < mutantsPerRound; i++) {
    check(codec, mutate(random, bytes));
    const { 0: token = "", index = 0 } = tokens[below(random, tokens.length)] ?? {};
    check(codec, text.slice(0, index) + pick(random, oddValues) + text.slice(index + token.length));
  }
}

function check(codec: Codec<unknown>, input: string | Uint8Array): void {
  let value: unknown;
  try {
    value = jsonCodec(codec).parse(input);
  } catch (error) {
    if (isCodecError(error) && error.code !== "getter") return;
    throw error;
  }
  assert.deepEqual(codec.decode(codec.encode(value)), value, `the binary codec changes ${String(input)}`);
  assert.deepEqual(comparable(jsonCodec(codec).parse(jsonCodec(codec).stringify(value))), comparable(value));
}

/** Removes the two distinctions that JSON loses: -0 from 0, and an undefined property from an absent one. */
function comparable(value: unknown): unknown {
  if (value === 0) return 0;
  if (typeof value !== "object" || value === null || value instanceof Date || ArrayBuffer.isView(value)) return value;
  if (Symbol.iterator in value) return [value.constructor.name, ...[...(value as unknown[])].map(comparable)];
  return new Map(
    Object.entries(value).flatMap(([key, member]) => (member === undefined ? [] : [[key, comparable(member)]])),
  );
}
