import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import type { Shell } from "../../../tooling/shell.ts";

const page = "docs/deploying.md";

/**
 * Runs the server and the client of docs/deploying.md as printed, on a free port, and interrupts the server during the call.
 *
 * @param folder is created; Pipit, Zod and tsx must be installed in a parent folder
 */
export async function followDeploying(shell: Shell, folder: string): Promise<void> {
  const port = String(await freePort());
  mkdirSync(folder);
  writeFileSync(join(folder, "contract.ts"), codeBlock(page, "// contract.ts"));
  for (const name of ["server.ts", "client.ts"]) {
    writeFileSync(join(folder, name), replaced(codeBlock(page, `// ${name}`), "50051", port));
  }

  const server = shell.start("unset HOST; echo $$ >server.pid; exec node --import tsx server.ts", folder);
  await server.prints("Listening");
  for (const path of ["/livez", "/readyz"]) {
    const response = await fetch(`http://127.0.0.1:${port}${path}`);
    assert.equal(response.status, 200, await response.text());
  }

  const client = shell.start("npx tsx client.ts", folder);
  await server.prints("Building sales");
  process.kill(Number(readFileSync(join(folder, "server.pid"), "utf8")), "SIGINT");

  assert.equal(await client.ended(), 0, client.output());
  assert.match(client.output(), /^sales is ready$/m);
  assert.equal(await server.ended(), 0, server.output());
  assert.match(server.output(), /\nClosed\n$/);
}
