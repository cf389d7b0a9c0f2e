import assert from "node:assert/strict";
import { test } from "node:test";
import { parseThrift, type Thrift } from "@pipit/thrift";
import * as fc from "fast-check";
import { type Service, service, struct, unary } from "pipit";
import { sampleSize } from "../../../../../tooling/sample.ts";
import { exportContracts } from "../../../src/idl/export.ts";
import { thriftExporter } from "../../../src/idl/thrift/export-thrift.ts";
import { thriftBreaks } from "../../../src/idl/thrift/thrift-breaks.ts";
import { anyThriftFields, anyThriftType } from "../random-contracts.ts";

function exported(contract: Service, old?: string) {
  return exportContracts(thriftExporter, { contracts: [contract], names: new Map() }, old, parse);
}

function write(contract: Service, old?: string): string {
  const { text, problems } = exported(contract, old);
  assert.deepEqual(problems, [], text);
  return text;
}

/** Errors have the file, so that a failure can be understood. */
function parse(text: string): Thrift {
  try {
    return parseThrift(text);
  } catch (error) {
    throw new Error(text, { cause: error });
  }
}

test("any contract fits the .thrift that is written for it, and a second run changes nothing", async () => {
  await fc.assert(
    fc.property(anyThriftType, anyThriftType, (request, reply) => {
      const contract = service("a.A", {
        put: unary(request, reply),
        get: unary(reply, request, { errors: { odd: reply } }),
      });
      const text = write(contract);
      assert.equal(write(contract, text), text);
    }),
    { seed: 1, numRuns: sampleSize(200) },
  );
});

test("whatever changes in a contract, old clients of the .thrift can go on", async () => {
  await fc.assert(
    fc.property(anyThriftFields, anyThriftFields, fc.array(fc.boolean(), { minLength: 4 }), (before, added, keeps) => {
      const kept = Object.entries(before).filter((_, i) => keeps[i] === true);
      const fresh = Object.entries(added).map(([name, codec]) => [`new ${name}`, codec] as const);
      const now = struct(Object.fromEntries([...fresh, ...kept.reverse()]), { name: "Order" });
      const old = write(service("a.A", { put: unary(struct(before, { name: "Order" }), struct({})) }));
      const { text, problems } = exported(service("a.A", { put: unary(now, struct({})) }), old);
      // If all fields move into a new struct, that looks like a renamed argument. request-form.test.ts tests the refusal.
      fc.pre(kept.length > 0 || !problems.some((problem) => problem.includes("Keep the name request")));
      assert.deepEqual(problems, [], text);
      assert.deepEqual(thriftBreaks(parseThrift(old), parseThrift(text)), []);
    }),
    { seed: 1, numRuns: sampleSize(200) },
  );
});
