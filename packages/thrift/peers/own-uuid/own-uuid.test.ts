// A file with `typedef string uuid`, and the Python code that Apache Thrift's compiler generates from it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { UntypedService } from "@pipit/core";
import { createServer } from "@pipit/server";
import { loadThrift, thrift } from "@pipit/thrift";

const run = promisify(execFile);
const here = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

test("the ids of a file's own uuid type arrive in requests and replies", async (t) => {
  const generated = mkdtempSync(join(tmpdir(), "pipit-own-uuid-"));
  t.after(() => rmSync(generated, { recursive: true }));
  await run(process.env["THRIFT"] as string, ["--gen", "py", "-out", generated, here("depot.thrift")]);

  const id = "0b9e1c2a-0000-4000-8000-00000000abcd";
  const parcel = { id, parts: [id], owners: { [id]: id } };
  const requests: unknown[] = [];
  await using server = createServer().handle(loadThrift(here("depot.thrift"))["Depot"] as UntypedService, {
    put(request: unknown) {
      requests.push(request);
      return parcel;
    },
  });
  const { port } = await server.listen({ host: "127.0.0.1", transport: thrift() });
  const { stdout } = await run(process.env["PYTHON"] as string, [here("client.py"), generated, String(port), id]);
  assert.deepEqual(JSON.parse(stdout), [parcel, parcel]);
  const sent = { shelf: id, parcel };
  assert.deepEqual(requests, [sent, sent]);
});
