import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import type { Shell } from "../../../tooling/shell.ts";
import { folderWithShop, scriptOf } from "./consumer.ts";

const page = "docs/deploying.md";

/** Follows docs/deploying.md with a tarball of Pipit, on a free port, and interrupts the server during the call. */
export async function followDeploying(shell: Shell, tarball: string): Promise<void> {
  const port = String(await freePort());
  const parent = folderWithShop(tarball);
  await shell.run(scriptOf(codeBlock(page, "mkdir reports")), parent);
  const folder = join(parent, "reports");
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
