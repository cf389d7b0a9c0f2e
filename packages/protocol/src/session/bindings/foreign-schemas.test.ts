import assert from "node:assert/strict";
import { test } from "node:test";
import { ForeignSchemas, SchemaPool, SentSchemas } from "./foreign-schemas.ts";
import { type KnownSchema, knownSchema } from "./known-schema.ts";

/** A schema of 1,000 bytes; equal numbers give the same. */
const schema = (number: number): KnownSchema => knownSchema(new Uint8Array(1000).fill(number));

test("equal schemas count once on a connection, whatever the number of methods", () => {
  const foreign = new ForeignSchemas(2000, new SchemaPool());
  for (let method = 0; method < 100; method++) foreign.take([schema(1), schema(1), schema(2)]);
  assert.throws(() => foreign.take([schema(3)]), /take 3000 bytes; the limit is 2000/u);
  foreign.take([schema(2)]);
});

test("equal schemas count once in the process, until the last connection that has them ends", () => {
  const pool = new SchemaPool();
  const most = 16 * 1024;
  const large = (number: number): KnownSchema => {
    const bytes = new Uint8Array(1024);
    new DataView(bytes.buffer).setUint32(0, number);
    return knownSchema(bytes);
  };
  const all = Array.from({ length: most }, (_, i) => large(i));
  const [first, second] = [new ForeignSchemas(Infinity, pool), new ForeignSchemas(Infinity, pool)];
  first.take(all);
  second.take(all);
  const third = new ForeignSchemas(Infinity, pool);
  assert.throws(() => third.take([large(most)]), /of all connections .* the limit is 16777216/u);
  first.close();
  assert.throws(() => third.take([large(most)]), /of all connections/u);
  second.close();
  second.close();
  third.take([large(most)]);
});

test("a client that announces no limit gets distinct schemas of up to 1 MiB", () => {
  const sent = new SentSchemas();
  const large = Array.from({ length: 16 }, (_, number) => knownSchema(new Uint8Array(65_536).fill(number)));
  for (let method = 0; method < 100; method++) sent.take(large);
  assert.throws(() => sent.take([schema(1)]), /client's limit is 1048576/u);
});

test("a client's announced limit applies to the distinct schemas that it gets", () => {
  const told = new SentSchemas();
  told.take([schema(1)]);
  told.onLimit(2000);
  told.take([schema(1), schema(2)]);
  assert.throws(() => told.take([schema(3)]), /client's limit is 2000/u);
});
