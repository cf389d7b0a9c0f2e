/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import { compileFunction } from "node:vm";
import { jsonCodec } from "@pipit/formats/internal";
import { transformSync } from "esbuild";
import * as pipit from "pipit";
import {
  array,
  bidi,
  bytes,
  clientStream,
  type Codec,
  enumeration,
  f64,
  lazy,
  map,
  nullable,
  oneway,
  optional,
  record,
  serverStream,
  type Service,
  service,
  string,
  struct,
  tuple,
  typedArray,
  u32,
  unary,
  union,
} from "pipit";
import { z } from "zod";
import { contractSource } from "../src/contracts/contract-source.ts";

/** Runs the text of a module, and returns the contracts that it exports. */
function evaluate(source: string): readonly Service[] {
  const module: { exports: object } = { exports: {} };
  const { code } = transformSync(source, { loader: "ts", format: "cjs" });
  compileFunction(code, ["require", "module"])(() => pipit, module);
  return Object.values(module.exports).filter((value): value is Service => "methods" in Object(value));
}

/** All that makes a contract: two contracts are the same if this is equal. */
function shapeOf({ name, methods }: Service): unknown {
  const schemaOf = (source: unknown): unknown => (source as { readonly schema?: unknown } | undefined)?.schema;
  return {
    name,
    methods: Object.values(methods).map(({ name, kind, idempotency, request, response, errors }) => [
      name,
      kind,
      idempotency,
      schemaOf(request),
      schemaOf(response),
      Object.entries(errors).map(([error, data]) => [error, schemaOf(data)]),
    ]),
  };
}

const Address = struct({ street: string, zip: optional(string) }, { name: "Address", doc: 'Where "*/' });
interface Tree {
  readonly kids: readonly Tree[];
}
const Tree: Codec<Tree> = struct({ kids: array(lazy(() => Tree)) });
const Nested: Codec<readonly unknown[]> = array(lazy(() => Nested));
const Order = struct(
  {
    from: Address,
    to: Address,
    state: enumeration(["open", "paid"], { fallback: "open" }),
    shape: nullable(union({ circle: f64, corners: array(tuple([f64, f64])) })),
    "odd name": map(string, bytes),
    ["__proto__"]: record(u32),
    points: typedArray(Float64Array),
  },
  { aliases: { state: ["status"] } },
);
const Shop = service("shop.v1.Shop", {
  order: unary(Order, Order, { idempotency: "once", errors: { soldOut: struct({ until: string }), odd: Address } }),
  tree: serverStream(Tree, Tree),
  nested: clientStream(Nested, string),
  chat: bidi(string, string),
  log: oneway(Order),
  free: unary({ idempotency: "safe" }),
  mixed: unary(z.object({ a: z.string() }), string),
});

test("the source written for a contract declares the same contract", () => {
  const Plain = service("string", { "1 + 1": unary(Tree, Tree) });
  const source = contractSource([Shop, Plain]);
  assert.deepEqual(evaluate(source).map(shapeOf), [Shop, Plain].map(shapeOf));
});

test("messages, implicit fields and open enums are written as such", () => {
  const Order = pipit.message({ status: pipit.implicit(pipit.openEnumeration({ paid: 2 })), id: pipit.int64String });
  const Orders = service("a.Orders", { put: unary(Order, pipit.timestamp) });
  assert.deepEqual(evaluate(contractSource([Orders])).map(shapeOf), [shapeOf(Orders)]);
});

test("a union keeps its fallback, with a marked placeholder where the schema does not determine the value", () => {
  const Other = struct({ at: pipit.date, from: Address, to: Address, ids: tuple([pipit.i64]), note: optional(string) });
  const value = { at: new Date(0), from: { street: "" }, to: { street: "" }, ids: [0n] as [bigint] };
  const Payments = service("a.Payments", {
    empty: unary(string, union({ card: string, other: struct({}) }, { fallback: { type: "other", value: {} } })),
    filled: unary(string, union({ other: Other }, { fallback: { type: "other", value } })),
  });
  const source = contractSource([Payments]);
  assert.match(source, /\{ fallback: \{ type: "other", value: \{\} \} \}/);
  assert.equal(source.match(/a placeholder/g)?.length, 1);
  const [described] = evaluate(source) as [Service];
  assert.deepEqual(shapeOf(described), shapeOf(Payments));
  const reader = jsonCodec(described.methods["filled"]?.response);
  assert.deepEqual(reader.parse('{"type":"wallet"}'), { type: "other", value });
});

test("a Temporal class is written with temporal(), also in the placeholder of a fallback", () => {
  const Stay = struct({ from: pipit.temporal(Temporal.PlainDate), nights: pipit.temporal(Temporal.Duration) });
  const value = { from: Temporal.PlainDate.from("2020-01-01"), nights: Temporal.Duration.from("P1D") };
  const Reply = union({ other: Stay }, { fallback: { type: "other", value } });
  const Hotel = service("a.Hotel", { book: unary(pipit.temporal(Temporal.Instant), Reply) });
  const [described] = evaluate(contractSource([Hotel])) as [Service];
  assert.deepEqual(shapeOf(described), shapeOf(Hotel));
  const fallback = jsonCodec(described.methods["book"]?.response).parse('{"type":"suite"}') as { value: typeof value };
  assert.ok(fallback.value.from instanceof Temporal.PlainDate);
  assert.ok(fallback.value.nights instanceof Temporal.Duration);
});

test("a type that several methods use is declared once, and short types are written where they are used", () => {
  const Greeter = service("a.Greeter", {
    hello: unary(struct({ name: string }), Address),
    move: unary(Address, struct({ text: string }), { idempotency: "idempotent" }),
  });
  assert.equal(
    contractSource([Greeter]),
    `import { optional, service, string, struct, unary } from "pipit";

export const Address = struct({
  street: string,
  zip: optional(string),
}, { name: "Address", doc: "Where \\"*/" });

export const Greeter = service("a.Greeter", {
  hello: unary(struct({ name: string }), Address),
  move: unary(Address, struct({ text: string }), { idempotency: "idempotent" }),
});`,
  );
});

test("no name in a received schema becomes code", () => {
  const hostile = '"]};globalThis.hacked = true;//\u2028*/';
  const Hostile = service(`a.${hostile}`, {
    [hostile]: unary(
      struct({ [hostile]: enumeration([hostile]) }, { name: hostile, doc: hostile }),
      union({ [hostile]: string }),
      { errors: { [hostile]: string } },
    ),
  });
  assert.deepEqual(evaluate(contractSource([Hostile])).map(shapeOf), [shapeOf(Hostile)]);
  assert.ok(!("hacked" in globalThis));
});

test("a struct inside others has a named type, unless it refers to itself", () => {
  const Line = struct({ sku: string }, { name: "Codec" });
  const Node = struct(
    {
      line: Line,
      get next() {
        return optional(Node);
      },
    },
    { name: "Node" },
  );
  const source = contractSource([
    service("shop.Orders", { put: unary(struct({ lines: array(Line), node: Node }), Line) }),
  ]);
  assert.match(source, /^const Codec2Struct = struct\(\{ sku: string \}, \{ name: "Codec" \}\);$/m);
  assert.match(source, /^export const Codec2: CodecFor<Codec2> = Codec2Struct;$/m);
  assert.match(source, /^export const Node = struct\(/m);
});

test("a list that a recursive struct uses twice is declared so that the module loads", () => {
  const Kids: Codec<unknown> = array(lazy(() => Node)) as never;
  const Node = struct({ kids: Kids, archived: Kids }, { name: "Node" });
  const Nodes = service("a.Nodes", { get: unary(Node, Node) });
  assert.deepEqual(evaluate(contractSource([Nodes])).map(shapeOf), [shapeOf(Nodes)]);
});
