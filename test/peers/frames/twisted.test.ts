import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../../../tooling/run.ts";
import { startFramedServer } from "../../recipes/standalone/framed-server.ts";

test("Pipit reads the frames of Twisted's Int32StringReceiver, which reads Pipit's", async (t) => {
  const { port, errors } = await startFramedServer(t);
  const sizes = [0, 1, 127, 128, 255, 256, 65_535, 65_536, 4 * 1024 * 1024, 0];
  const client = fileURLToPath(new URL("client.py", import.meta.url));
  const { output } = await run(process.env["PYTHON"] as string, [client, ...[port, ...sizes].map(String)]);
  const digests = sizes.map((size) => createHash("sha256").update(Buffer.alloc(size, "PIPIT")).digest("hex"));
  assert.deepEqual(output.trim().split("\n"), digests);
  assert.deepEqual(errors, []);
});
