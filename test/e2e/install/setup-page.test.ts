// Follows docs/setup.md with the packed tarball, on the oldest Node that builds Pipit, and on the recommended one.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { type Running, Shell } from "../../../tooling/shell.ts";
import { installedTool } from "../../../tooling/tools.ts";
import { folderWithShop, packedTarball, scriptOf, writeFiles } from "../support/consumer.ts";
import { setupBlock } from "../support/setup-page.ts";

const page = "docs/setup.md";
const nodeVersions = ["20.19.0", "24"];
const saveAgainMs = 2000;

const clientPrelude = `
import { setTimeout } from "node:timers/promises";
import { createClient } from "pipit";
import { Quotes } from "./contract.ts";
const client = createClient({ target: process.argv[2], defaults: { timeoutMs: 300_000 } });
const quotes = client.service(Quotes);
`;

/** Keeps a stream open until a restart ends it, and then prints the price. It does so again after each restart. */
const subscriber = `${clientPrelude}
for (;; await setTimeout(100)) {
  try {
    for await (const { cents } of quotes.watch({ symbol: "ACME" })) {
      if (cents === 1250) console.log("price", (await quotes.price({ symbol: "ACME" })).cents);
    }
  } catch (error) {
    console.log(error.code);
  }
}`;

/** Sends SIGTERM to the server during a stream, and prints the error with which the server ends that stream. */
const terminator = `${clientPrelude}
try {
  for await (const { cents } of quotes.watch({ symbol: "ACME" })) {
    if (cents === 1250) process.kill(Number(process.argv[3]), "SIGTERM");
  }
} catch (error) {
  console.log(error.code, error.serverMessage);
}
await client.close();`;

const tarball = await packedTarball();

describe(page, { concurrency: true }, () => {
  for (const version of nodeVersions) test(`on Node ${version}`, (t) => follow(t, version));
});

async function follow(t: TestContext, version: string): Promise<void> {
  const [shell, folder] = [new Shell(t), join(folderWithShop(tarball), "project")];
  mkdirSync(folder);
  const prelude = `set -e; PATH="${await installedTool("node", version)}/bin:$PATH"; unset HOST PORT LOG_CALLS NODE_TEST_CONTEXT`;
  const start = (line: string): Running => shell.start(`${prelude}\n${line}`, folder);
  const run = (line: string): Promise<string> => shell.run(`${prelude}\n${line}`, folder);
  const port = String(await freePort());
  const manifest = codeBlock(page, "tsx watch");
  const app = codeBlock(page, "// app.ts");
  writeFiles(folder, {
    "contract.ts": codeBlock("docs/tutorial.md", "// contract.ts"),
    "tsconfig.json": setupBlock("tsconfig.json", "json"),
    "package.json": manifest,
    "server.ts": codeBlock(page, "// server.ts"),
    ".env": replaced(codeBlock(page, "# .env"), "50051", port),
    "app.ts": app,
    "subscriber.mjs": subscriber,
  });
  await run(scriptOf(codeBlock(page, "cp ../shop/")));
  assert.ok((await run("npm exec --call 'node --version'")).includes(`v${version}`));

  await t.test("each save restarts the server, without waiting for an open stream", async () => {
    const server = start(codeBlock(page, "npm run dev"));
    await server.prints(`Listening on 127.0.0.1:${port}`);
    const client = start(`node --import tsx subscriber.mjs 127.0.0.1:${port}`);
    await client.prints("price 1250");
    for (const cents of [1300, 1400]) {
      await save(server, join(folder, "app.ts"), replaced(app, "cents: 1250", `cents: ${cents}`));
      await client.prints(`price ${cents}`);
    }
    assert.match(server.output(), /<- example\.Quotes\/price +ok/);
    assert.doesNotMatch(server.output(), /Waiting up to/);
    await Promise.all([client.kill(), server.kill()]);
  });

  const [build = "", prune = "", serve = ""] = codeBlock(page, "npm run build").split("\n");
  await run(`${build}\n${prune} --prefer-offline --no-audit`);

  await t.test("a wrong setting stops the server", async () => {
    const server = start("PORT=http npm start");
    assert.equal(await server.ended(), 1);
    assert.match(server.output(), /"PORT"/);
  });

  await t.test(
    "in production, SIGTERM ends a subscription with `unavailable`, and then the process exits",
    async () => {
      const { scripts } = JSON.parse(manifest) as { scripts: { start: string } };
      assert.equal(serve, scripts.start);
      const ownPort = await freePort();
      const server = start(`echo $$ >server.pid; PORT=${ownPort} exec ${serve}`);
      await server.prints(`Listening on 127.0.0.1:${ownPort}`);
      // tsx is no longer installed.
      writeFiles(folder, { "dist/terminator.mjs": replaced(terminator, "contract.ts", "contract.js") });
      const pid = readFileSync(join(folder, "server.pid"), "utf8").trim();
      const end = await run(`node dist/terminator.mjs 127.0.0.1:${ownPort} ${pid}`);
      assert.equal(end, "unavailable The server is shutting down\n");
      assert.equal(await server.ended(), 0, server.output());
      assert.doesNotMatch(server.output(), /<- example/);
    },
  );
}

/**
 * Saves a file by renaming a copy over it, as many editors do. The watcher does not report when it is ready, so this
 * saves again until the watcher has noticed.
 */
async function save(watcher: Running, path: string, text: string): Promise<void> {
  const write = (): void => {
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  };
  const noticed = new RegExp(`^[^]{${watcher.output().length},}app\\.ts`);
  const timer = setInterval(write, saveAgainMs);
  write();
  await watcher.prints(noticed).finally(() => clearInterval(timer));
}
