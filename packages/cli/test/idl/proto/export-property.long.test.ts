import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto, type Proto } from "@pipit/protobuf";
import * as fc from "fast-check";
import { type Service, service, struct, unary } from "pipit";
import { exportContracts } from "../../../src/idl/export.ts";
import { protoExporter } from "../../../src/idl/proto/export-proto.ts";
import { protoBreaks } from "../../../src/idl/proto/proto-breaks.ts";
import { anyFields, anyType } from "../random-contracts.ts";
import { growingModules } from "./random-modules.ts";

/** Exports a contract. Returns the old text if the export is rejected because a new field has a reserved name. */
function write(contract: Service, old = ""): string {
  const { text, problems } = exportContracts(
    protoExporter,
    { contracts: [contract], names: new Map() },
    old || undefined,
    parse,
  );
  const others = problems.filter((problem) => !problem.includes("is reserved for a removed field"));
  assert.deepEqual(others, [], text);
  return problems.length > 0 ? old : text;
}

/** Errors have the file, so that a failure can be understood. */
function parse(text: string): Proto {
  try {
    return parseProto(text);
  } catch (error) {
    throw new Error(text, { cause: error });
  }
}

test("any contract fits the file that is written for it, and a second run changes nothing", async () => {
  await fc.assert(
    fc.property(anyType, anyType, (request, reply) => {
      const contract = service("a.A", { put: unary(request, reply), get: unary(reply, request) });
      const text = write(contract);
      const again = exportContracts(protoExporter, { contracts: [contract], names: new Map() }, text, parse);
      assert.deepEqual([again.text, again.problems], [text, []]);
    }),
    { seed: 1, numRuns: 300 },
  );
});

test("whatever changes in a contract, old clients can go on", async () => {
  await fc.assert(
    fc.property(anyFields, anyFields, fc.array(fc.boolean(), { minLength: 4 }), (before, added, keeps) => {
      const kept = Object.entries(before).filter((_, i) => keeps[i] === true);
      const fresh = Object.entries(added).map(([name, codec]) => [`new ${name}`, codec] as const);
      const now = struct(Object.fromEntries([...fresh, ...kept.reverse()]));
      const old = write(service("a.A", { put: unary(struct(before), struct({})) }));
      const text = write(service("a.A", { put: unary(now, struct({})) }), old);
      assert.deepEqual(protoBreaks(parseProto(old), parseProto(text)), []);
    }),
    { seed: 1, numRuns: 300 },
  );
});

test("whatever names clash, new methods break no client, and a run with either prefix setting changes nothing", async () => {
  await fc.assert(
    fc.property(growingModules, (versionsIn) => {
      let old: string | undefined;
      for (const { module, servicePrefix } of versionsIn("a")) {
        const { text, problems } = exportContracts(protoExporter, module, old, parse, { servicePrefix });
        assert.deepEqual(problems, [], text);
        assert.deepEqual(protoBreaks(parse(old ?? text), parse(text)), [], text);
        const again = exportContracts(protoExporter, module, text, parse, { servicePrefix: !servicePrefix });
        assert.equal(again.text, text);
        old = text;
      }
    }),
    { numRuns: 100, seed: 1 },
  );
});
