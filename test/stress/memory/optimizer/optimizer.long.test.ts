// V8's optimizer takes its memory beside the heap, so a long generated function could end a process in a small container.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";

const program = await bundled(new URL("./program.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

/** The optimizer runs on the main thread, so that it has finished when the program ends. The heap cannot grow much. */
const flags = ["--single-threaded", "--max-old-space-size=48", "--max-semi-space-size=4"];
const maxGrowthMiB = 200;

const rows = {
  "127 strings": [1, 127, "string"],
  "500 strings": [1, 500, "string"],
  "30 structs of 20 strings": [30, 20, "string"],
  "127 maps": [1, 127, "map"],
};

for (const format of ["native", "Protobuf", "Thrift"])
  for (const [name, sizes] of Object.entries(rows))
    test(`${format}: optimizing the code for rows of ${name} takes less than ${maxGrowthMiB} MiB`, async () => {
      const args = [...flags, program.path, format, ...sizes.map(String)];
      const { stdout } = await promisify(execFile)(process.execPath, args);
      assert.ok(Number.parseFloat(stdout) < maxGrowthMiB, `The process grew by ${stdout.trim()} MiB`);
    });
