// Values arrive in Java as they were sent, and the other way round, or the call fails. Dubbo 2.7 has no Triple.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import {
  any,
  array,
  bool,
  createClient,
  createServer,
  i16,
  i32,
  implicit,
  int64,
  map,
  message,
  nullable,
  optional,
  record,
  service,
  set,
  string,
  struct,
  tuple,
  unary,
} from "pipit";
import { z } from "zod";
import { freePort } from "../../../tooling/free-port.ts";
import { JavaPeer } from "./java-peer.ts";

const timeout = 600_000;
const name = "org.acme.Ledger";
const nothing = struct({});
const Decimal = struct({ value: string }, { name: "java.math.BigDecimal" });
const Query = struct(
  { pageSize: optional(i32, { default: 20 }), sort: optional(string, { default: () => "id" }) },
  { name: `${name}$Query` },
);
const Scores = struct(
  {
    names: record(string),
    levels: map(i32, i32),
    grades: record(string),
    ranking: record(i32),
    sorted: record(string),
  },
  { name: `${name}$Scores` },
);
const Patch = z.object({ name: z.string(), email: z.string().nullish(), settings: z.unknown() });
const Car = z.object({ VIN: z.string().optional(), isLocked: z.boolean().default(false) });

const Ledger = service(name, {
  query: unary(Query, string),
  scores: unary(Scores, string),
  map: unary(map(string, i32), string),
  tree: unary(map(string, i32), string),
  sets: unary(array(set(string)), string),
  steps: unary(set(string), string),
  numbers: unary(tuple([any, any, any, any, any, any, any, any, any]), string),
  decimal: unary(Decimal, string),
  isDecimal: unary(string, bool),
  instant: unary(struct({ value: string }, { name: "java.time.Instant" }), string),
  point: unary(nothing, any),
  bill: unary(nothing, struct({ discount: Decimal, tax: Decimal })),
});
const Validated = service(name, {
  scores: unary(z.object({ names: z.record(z.string(), z.string()), levels: z.map(z.int(), z.int()) }), z.string()),
  map: unary(Patch, z.string()),
  cars: unary(nothing, z.array(Car)),
  point: unary(nothing, z.object({ x: z.int().default(0) })),
});
const GeneratedScores = message(
  {
    counts: implicit(nullable(record(nullable(i32)))),
    levels: implicit(nullable(map(nullable(int64), nullable(i16)))),
  },
  { name: `${name}$Scores` },
);
const Generated = service(
  name,
  { scores: unary(GeneratedScores, string) },
  { idl: { format: "java", files: { [name]: JSON.stringify({ scores: `scores(${name}$Scores)` }) } } },
);
const Replies = service("org.acme.LedgerPeer$Replies", {
  query: unary(nothing, Query),
  scores: unary(nothing, Scores),
  map: unary(nothing, Patch),
});

const overloads = {
  query: [`${name}$Query`],
  scores: [`${name}$Scores`],
  map: ["java.util.Map"],
  tree: ["java.util.TreeMap"],
  sets: ["java.util.List"],
  steps: ["java.util.LinkedHashSet"],
  numbers: ["byte", "short", "int", "java.lang.Integer", "long", "float", "double", "char", "int[]"],
  decimal: ["java.math.BigDecimal"],
  instant: ["java.time.Instant"],
  cars: [],
  point: [],
  bill: [],
};

/** A `HashMap` and a `TreeMap` each have these keys in another order. */
const ranking = { zeta: 9, mid: 5, alpha: 1 };
const names = { zeta: "Zoe", mid: "Max", alpha: "Ada" };
const scores = {
  names,
  levels: new Map([
    [1, 2],
    [3, 4],
  ]),
  grades: { A: "good", B: "fair" },
  ranking,
  sorted: names,
};
const printedNames = "{zeta=Zoe, mid=Max, alpha=Ada}";
const printedRanking = "{zeta=Integer 9, mid=Integer 5, alpha=Integer 1}";
const printedScores = `${printedNames} {Long 1=Short 2, Long 3=Short 4} {Character A=good, Character B=fair} ${printedRanking} {alpha=Ada, mid=Max, zeta=Zoe}`;
const patch = { name: "Ada", email: undefined, settings: undefined };
const printedPatch = "{name=Ada, settings=null}";

const decimals = [
  ["0", "-12.50", "+.5", "5.", "1e3", "1.5E-7", "007", "１２.５", "1e2147483647", "1e-2147483647", "1e000000000001"],
  ["12,50", "", ".", "-", " 1", "1 ", "1\n", "1e", "e1", ".e1", "1.2.3", "1_000", "0x10", "NaN", "Infinity", "1d"],
  ["--1", "𝟏", "1e99999999999", "0.1e-2147483647"],
].flat();

for (const [version, protocols] of [
  ["2.7", ["dubbo"]],
  ["3.3", ["dubbo", "triple"]],
] as const) {
  test(`Dubbo ${version}`, { timeout }, async (t) => {
    const java = new JavaPeer({ version, program: "LedgerPeer" });
    t.after(() => java.stop());
    const ports = { dubbo: await freePort(), triple: await freePort() };
    const schemes = { dubbo: "dubbo", triple: "tri" };
    await java.ask(`provide ${protocols.map((protocol) => `${schemes[protocol]}:${ports[protocol]}`).join(" ")}`);

    for (const protocol of protocols) {
      const target = `${host}:${ports[protocol]}`;
      const defaults = { timeoutMs: 60_000 };
      const ordinary = createClient({ target, defaults, transport: dubbo({ protocol, overloads }) });
      const generic = createClient({ target, defaults, transport: dubbo({ protocol }) });
      t.after(() => Promise.all([ordinary.close(), generic.close()]));
      const ledger = ordinary.service(Ledger);

      await t.test(`over ${protocol}, Java gets the defaults of omitted fields`, async () => {
        for (const client of [ordinary, generic]) assert.equal(await client.service(Ledger).query({}), "20 id");
      });

      await t.test(`over ${protocol}, an undefined property is absent, unless the schema needs the key`, async () => {
        for (const client of [ordinary, generic]) {
          const validated = client.service(Validated);
          assert.equal(await validated.map(patch), printedPatch);
          assert.equal(await validated.map({ ...patch, email: null }), "{name=Ada, email=null, settings=null}");
        }
      });

      await t.test(`over ${protocol}, maps and sets keep their order, and their declared types`, async () => {
        const ordered = new Map(Object.entries(ranking));
        for (const client of [ordinary, generic])
          assert.equal(await client.service(Ledger).map(ordered), printedRanking);
        assert.equal(await ledger.tree(ordered), "{alpha=Integer 1, mid=Integer 5, zeta=Integer 9}");
        assert.equal(await ledger.sets([new Set(ordered.keys())]), "[[zeta, mid, alpha]]");
        for (const client of [ordinary, generic])
          assert.equal(await client.service(Ledger).steps(new Set(ordered.keys())), "[zeta, mid, alpha]");
        assert.equal(await ledger.scores(scores), printedScores);
        const validated = await ordinary.service(Validated).scores({ names, levels: scores.levels });
        assert.equal(validated, `${printedNames} {Long 1=Short 2, Long 3=Short 4}`);
        const generated = await ordinary.service(Generated).scores({ counts: ranking, levels: scores.levels });
        assert.equal(generated, `${printedRanking} {Long 1=Short 2, Long 3=Short 4}`);
      });

      await t.test(`over ${protocol}, an argument that its parameter cannot hold is refused`, async () => {
        const limits = [-128, 32_767, -(2 ** 31), null, 2n ** 63n - 1n, 0.1, 2n ** 53n, "x", [2 ** 31 - 1]];
        assert.equal(
          await ledger.numbers(limits as never),
          "[-128, 32767, -2147483648, null, 9223372036854775807, 0.1, 9.007199254740992E15, x, [2147483647]]",
        );
        const beyond = [128, 32_768, 2 ** 32 + 5, 1.5, null, 1e39, 2n ** 53n + 1n, "xy", [2 ** 31]];
        for (const [at, value] of beyond.entries()) {
          const request = limits.map((one, i) => (i === at ? value : one));
          await assert.rejects(ledger.numbers(request as never), { code: "invalid_argument", handled: "no" });
        }
      });

      await t.test(`over ${protocol}, exactly the decimals that Java reads are sent`, async () => {
        for (const value of decimals) {
          const sent = ledger.decimal({ value });
          const [isValid] = await Promise.all([ledger.isDecimal(value), sent.catch(() => {})]);
          if (isValid) assert.notEqual(await sent, "null", value);
          else
            await assert.rejects(sent, { code: "invalid_argument", message: /expected java.math.BigDecimal/ }, value);
        }
      });

      await t.test(`over ${protocol}, an Instant is ISO 8601`, async () => {
        assert.equal(await ledger.instant({ value: "0001-03-04 10:00Z" }), "0001-03-04T10:00:00Z");
        assert.equal(
          await ledger.instant({ value: "2024-02-29T10:00:01.000000002Z" }),
          "2024-02-29T10:00:01.000000002Z",
        );
        await assert.rejects(ledger.instant({ value: "3/4/2024 10:00Z" }), { code: "invalid_argument" });
      });

      await t.test(`over ${protocol}, a validator gets the fields of a generic reply by their own names`, async () => {
        for (const client of [ordinary, generic])
          assert.deepEqual(await client.service(Validated).cars({}), [{ VIN: "V1", isLocked: true }]);
      });

      await t.test(`over ${protocol}, an object without getters fails a generic call, and no other`, async () => {
        for (const contract of [Ledger, Validated]) {
          await assert.rejects(generic.service(contract).point({}), /Ledger\$Point arrived without fields.*overloads/);
          assert.deepEqual(await ordinary.service(contract).point({}), { x: 7 });
        }
      });

      await t.test(`over ${protocol}, two fields do not share BigDecimal.ZERO`, async () => {
        for (const client of [ordinary, generic]) {
          const bill = await client.service(Ledger).bill({});
          bill.discount.value = "5.00";
          assert.deepEqual(bill.tax, { value: "0" });
        }
      });

      await t.test(`over ${protocol}, a Java consumer gets defaults, ordered maps and no undefined`, async () => {
        const server = createServer().handle(Replies, { query: () => ({}), scores: () => scores, map: () => patch });
        t.after(() => server.close({ graceMs: 0 }));
        const { port } = await server.listen({ host, transport: dubbo({ protocol }) });
        const printed = await java.ask(`call ${schemes[protocol]}://${host}:${port}`);
        assert.deepEqual(printed, ["20 id", printedScores, printedPatch]);
      });
    }
  });
}
