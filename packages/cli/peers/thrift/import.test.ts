// What `pipit import` prints compiles, and fits the file that it came from.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { moduleOfFile } from "../../src/contracts/contracts.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";
import { readIfThere } from "../../src/shell/node-files.ts";
import { assertCompiles, modulesFolder } from "../modules-folder.ts";
import { oddFiles } from "./odd-files.ts";

const folder = modulesFolder();

for (const [name, text] of Object.entries(oddFiles)) writeFileSync(join(folder, name), text);
for (const name of Object.keys(oddFiles)) {
  for (const optional of [false, true]) {
    const text = thriftFormat.importFile(join(folder, name), readIfThere, { optional });
    writeFileSync(join(folder, name.replace(".thrift", optional ? "-optional.ts" : ".ts")), text);
  }
}

test("what import prints compiles", () => assertCompiles(folder));

test("what import prints fits its file, and export leaves the file as it is", async () => {
  for (const name of ["base", "services"]) {
    const path = join(folder, `${name}.thrift`);
    const exported = await moduleOfFile(join(folder, `${name}.ts`));
    assert.deepEqual(thriftFormat.mismatches(exported, path, readIfThere), []);
    const { text, problems } = thriftFormat.exportFile(exported, path, readIfThere);
    assert.deepEqual(problems, []);
    assert.equal(text, readFileSync(path, "utf8"));
  }
});
