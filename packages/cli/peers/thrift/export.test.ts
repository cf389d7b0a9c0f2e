// Thrift's compiler accepts what `pipit export` writes, also when the file is written again for another contract.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseThrift } from "@pipit/thrift";
import * as fc from "fast-check";
import { service, struct, unary } from "pipit";
import { exportContracts } from "../../src/idl/export.ts";
import { thriftExporter } from "../../src/idl/thrift/export-thrift.ts";
import { anyThriftFields, anyThriftType } from "../../test/idl/random-contracts.ts";
import { describeByThrift } from "./compiler.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-thrift-"));
after(() => rmSync(folder, { recursive: true }));

const contracts = await fc.sample(fc.tuple(anyThriftType, anyThriftType, anyThriftFields, anyThriftFields), {
  numRuns: 150,
  seed: 1,
});

test("Thrift's compiler accepts what export writes", () => {
  contracts.forEach(([request, reply, first, second], i) => {
    const write = (fields: object, errors: object, old?: string): string => {
      const order = struct(fields, { name: "Order" });
      const contract = service("p.A", {
        put: unary(request, reply, { errors: { ...errors } }),
        get: unary(order, reply),
      });
      return exportContracts(thriftExporter, { contracts: [contract], names: new Map() }, old, parseThrift).text;
    };
    const fresh = Object.fromEntries(Object.entries(second).map(([key, codec]) => [`new ${key}`, codec]));
    const text = write(fresh, { odd: request, late: reply }, write(first, { odd: request }));
    writeFileSync(join(folder, `f${i}.thrift`), text);
    try {
      describeByThrift(folder, `f${i}.thrift`);
    } catch (error) {
      throw new Error(text, { cause: error });
    }
  });
});
