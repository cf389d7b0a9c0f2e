// Whole contracts are tested in packages/cli/test/idl/thrift/generate-defaults.test.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, date, i32, message, optional } from "@pipit/codec";
import { StructCodec } from "../codec/struct-codec.ts";
import { parseThrift } from "../idl/parse-thrift.ts";
import { protocolNamed } from "../protocol/protocol.ts";
import { matchType } from "./match-value.ts";
import type { StructPlan } from "./plan.ts";

const idl = parseThrift("struct Job { 1: i32 tries = 3, 2: list<i32> ports = [80], 3: i64 at = 5, 4: i32 id }");
const defaults = { tries: 3, ports: [80], at: new Date(5) };
const Job = message({
  tries: optional(i32, { default: defaults.tries }),
  ports: optional(array(i32), { default: defaults.ports }),
  at: optional(date, { default: defaults.at }),
  id: i32,
});
const Sent = message({ tries: optional(i32), ports: optional(array(i32)), at: optional(date), id: i32 });

for (const protocol of ["binary", "compact"] as const) {
  for (const compile of ["never", "always"] as const) {
    test(`${protocol}, compile ${compile}: a filled-in default is omitted until its value changes`, () => {
      const codecOf = (type: object): StructCodec => {
        const { plan } = matchType(type, idl.files[0]?.types[0] ?? assert.fail(), "Job");
        return new StructCodec(protocolNamed(protocol, "test"), plan as StructPlan, { compile });
      };
      const [jobs, sent] = [codecOf(Job), codecOf(Sent)];
      const sentFor = (job: unknown): unknown => sent.decode(jobs.encode(job));
      const job = jobs.decode(jobs.encode({ tries: 3, id: 1 })) as typeof defaults;
      assert.deepEqual(job, { ...defaults, id: 1 });
      assert.deepEqual(sentFor(job), { tries: 3, id: 1 });
      job.ports.push(443);
      job.at.setTime(6);
      assert.deepEqual(sentFor(job), { tries: 3, ports: [80, 443], at: new Date(6), id: 1 });
    });
  }
}
