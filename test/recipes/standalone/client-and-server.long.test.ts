import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { codeBlock } from "../../../tooling/manual.ts";
import { run } from "../../../tooling/run.ts";
import { bundleProgram } from "./readme-program.ts";

test("the client of one README calls the server of the other, and neither imports the other's package", async (t) => {
  const server = await bundleProgram(t, codeBlock("packages/server/README.md", "// server.ts"), {
    files: { "contract.ts": codeBlock("packages/server/README.md", "// contract.ts") },
  });
  const client = await bundleProgram(t, codeBlock("packages/client/README.md", "// client.ts"), {
    files: { "contract.ts": codeBlock("packages/client/README.md", "// contract.ts") },
  });
  assert.ok(server.packages.has("server") && !server.packages.has("client"));
  assert.ok(client.packages.has("client") && !client.packages.has("server"));

  const child = spawn(process.execPath, [server.file], {
    env: { ...process.env, PORT: "0" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill());
  const target = String(await once(child.stdout, "data"))
    .replace("Listening on ", "")
    .trim();
  assert.equal((await run(process.execPath, [client.file, target])).output, "3\ntea\ncups\nOnly 3 left\n");
});
