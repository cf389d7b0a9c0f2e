// Runs the commands of the README of each project in examples/, which copy it and install the packed tarball.
// With `SCREENSHOTS=FOLDER`, it saves a picture of each page that it opens.
import assert from "node:assert/strict";
import { cpSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test, type TestContext } from "node:test";
import { noBrowser, openPage, type Page } from "@pipit/nodes/browser";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock } from "../../../tooling/manual.ts";
import { Shell } from "../../../tooling/shell.ts";
import { chargedCents } from "../support/checkout-example.ts";
import { folderWithShop, packedTarball, scriptOf, writeFiles } from "../support/consumer.ts";
import { followWebTutorial } from "../support/follow-web-tutorial.ts";
import { addCookieRoutes, checkApp, checkCookieRoutes } from "../support/nextjs-example.ts";
import { projectsUnder, root } from "../../../tooling/repository.ts";
import { installedPython } from "../../../tooling/tools.ts";

/** The check of each project, by its folder name. It gets the installed copy. */
const checks: Readonly<Record<string, (shell: Shell, project: string, t: TestContext) => Promise<void>>> = {
  async "hello-world"(shell, project) {
    await shell.run("npm run types", project);
    const port = await listening(shell, "PORT=0 npm run server", project);
    assert.equal(await shell.run(`PORT=${port} npm run --silent client -- Ada`, project), "Hello, Ada!\n");
  },

  // test/e2e/shop runs these files.
  async shop(shell, project) {
    await shell.run("npx tsc", project);
  },

  async "trpc-migration"(shell, project) {
    await shell.run("npm run types", project);
    assert.equal(await shell.run("npm start --silent", project), "{ id: 1, title: 'Hello', author: 'ada' }\n");
  },

  async checkout(shell, project) {
    // Prisma's command would otherwise ask its makers for updates.
    const run = (line: string): Promise<string> => shell.run(`CHECKPOINT_DISABLE=1 ${line}`, project);
    const expected = /```text\n([^]*?)```/.exec(readFileSync(join(project, "README.md"), "utf8"))?.[1];
    const start = async (): Promise<unknown> => (await run("npm start")).match(/^\w+ orders .*\n/gm)?.join("");
    assert.equal(await start(), expected);
    // In a second run, all clicks are duplicates, which must not be charged again.
    assert.equal(await start(), expected);
    assert.deepEqual(chargedCents(project), [450, 450, 600]);
    await run("npm run types");
    const payments = await listening(shell, "PAYMENTS_PORT=0 npm run payments", project);
    const orders = await listening(shell, `PAYMENTS_PORT=${payments} PORT=0 npm run orders`, project);
    const placed = await run(`PORT=${orders} npm run --silent client -- ada tea cart-4`);
    assert.equal(placed, "{ orderId: 5, state: 'paid' }\n");
    assert.match(await run("npm test"), /tests (\d+)\n.*\n. pass \1\n/);
  },

  async nestjs(shell, project) {
    const tested = await shell.run("npm test", project);
    assert.match(tested, /Tests: +(\d+) passed, \1 total/);
    assert.doesNotMatch(tested, /open handle/);
    await shell.run("npm run build", project);
    const startInventory = async (): Promise<string> =>
      `127.0.0.1:${await listening(shell, "INVENTORY_PORT=0 npm run start:inventory", project)}`;
    const instances = await Promise.all([startInventory(), startInventory()]);
    const shop = await listening(shell, `INVENTORY=${instances.join()} PORT=0 npm run start:shop`, project);
    const response = await fetch(`http://127.0.0.1:${shop}/products/tea/quote?quantity=4`);
    assert.deepEqual([response.status, await response.json()], [422, { reason: "out_of_stock", available: 3 }]);
  },

  async "nestjs-grpc"(shell, project) {
    assert.match(await shell.run("npm test", project), /tests (\d+)\n.*\n. pass \1\n/);
    const port = await listening(shell, `API_KEY=s3cret PORT=${await freePort()} npm start`, project);
    assert.ok((await fetch(`http://127.0.0.1:${port}/readyz`)).ok);
  },

  async "express-gateway"(shell, project, t) {
    await shell.run("npm run types", project);
    const inventoryPort = await freePort();
    const inventory = shell.start(`INVENTORY_PORT=${inventoryPort} npm run inventory`, project);
    await inventory.prints("Listening");
    const port = await listening(shell, `INVENTORY_PORT=${inventoryPort} PORT=0 npm run gateway`, project);
    const url = `http://127.0.0.1:${port}`;
    const readme = readFileSync(join(project, "README.md"), "utf8");
    const commands = [...readme.matchAll(/^curl ([^#]*)\n# (.*)$/gm)];
    assert.equal(commands.length, 2);
    for (const [, args = "", printed] of commands) {
      assert.equal(await shell.run(`curl -s ${args.replace("localhost:3000", url)}`, project), printed);
    }
    const call = (method: string, args = ""): Promise<string> =>
      shell.run(`curl -si --json '{"sku":"tea"}' ${url}/rpc/shop.Shop/${method} ${args}`, project);
    assert.match(await call("addToWishlist"), /"unauthenticated"/);
    assert.match(await call("setStock", "-H 'authorization: Bearer ada-token'"), /^HTTP\/1.1 404/);
    await inBrowser(t, url, async (page) => {
      await page.getByRole("button", { name: "Authorize", exact: true }).click();
      await page.locator(".auth-container input").fill("bob-token");
      await page.locator(".auth-container button.authorize").click();
      await page.locator(".auth-container .btn-done").click();
      await page.locator(".opblock-summary-control", { hasText: "addToWishlist" }).click();
      await page.locator("textarea").fill('{"sku":"tea"}');
      await page.getByRole("button", { name: "Execute" }).click();
      await page.locator(".live-responses-table", { hasText: '"user": "bob"' }).waitFor();
    });
    await inventory.kill();
    const outage = await call("getProduct");
    assert.match(outage, /"unavailable"/);
    assert.doesNotMatch(outage, new RegExp(`:${inventoryPort}`));
  },

  async "react-vite"(shell, project, t) {
    await shell.run("npm run build", project);
    const server = await listening(shell, "PORT=0 npm run server", project);
    for (const [i, script] of ["dev", "preview"].entries()) {
      const port = String(await freePort());
      await shell
        .start(`PORT=${server} npm run ${script} -- --host 127.0.0.1 --port ${port}`, project)
        .prints("Local:");
      await inBrowser(t, `http://127.0.0.1:${port}`, async (page) => {
        await page.getByRole("button", { name: "Tree pipit" }).click();
        await page.locator("output", { hasText: String(i + 1) }).waitFor();
      });
    }
  },

  async nextjs(shell, project, t) {
    addCookieRoutes(project);
    await shell.run("NEXT_TELEMETRY_DISABLED=1 npm run build", project);
    const backend = await listening(shell, "BACKEND_PORT=0 npm run backend", project);
    const port = String(await freePort());
    const start = `NEXT_TELEMETRY_DISABLED=1 BACKEND_PORT=${backend} npm start -- --hostname 127.0.0.1 --port ${port}`;
    const next = shell.start(start, project);
    await next.prints("Ready");
    const origin = `http://127.0.0.1:${port}`;
    await t.test("concurrent calls see their own cookies", () => checkCookieRoutes(origin));
    await t.test("the app works in Chromium", { skip: noBrowser }, async (inner) => {
      const restart = async (): Promise<void> => {
        await next.kill();
        await shell.start(start, project).prints("Ready");
      };
      await checkApp(inner, origin, restart, screenshots);
      for (const line of ["ok ada", "invalid_argument ada", "unauthenticated -"]) await next.prints(`add ${line}`);
    });
  },

  // packages/pipit/peers/extended/recipes.test.ts tests cancellations, duplicates and the AI SDK.
  async "mcp-tools"(shell, project) {
    await shell.run("npm run types", project);
    const port = await listening(shell, "PORT=0 npm start", project);
    writeFiles(project, {
      "order.mjs": `
        import { Client } from "@modelcontextprotocol/sdk/client/index.js";
        import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
        const client = new Client({ name: "test", version: "1" });
        const requestInit = { headers: { authorization: "Bearer " + process.argv[2] } };
        await client.connect(new StreamableHTTPClientTransport(new URL("http://127.0.0.1:${port}/mcp"), { requestInit }));
        const order = { sku: "tea", at: "2030-01-31T12:00:00Z" };
        console.log((await client.callTool({ name: "example_Shop_order", arguments: order })).content[0].text);
        await client.close();`,
    });
    assert.equal(await shell.run("node order.mjs s3cret", project), '"ada gets tea at 2030-01-31T12:00:00.000Z"\n');
    assert.match(await shell.run("node order.mjs wrong", project), /unauthenticated/);
  },

  async "python-grpc"(shell, project) {
    const textOf = (file: string): string => readFileSync(join(project, file), "utf8");
    const python = await installedPython("example", textOf("requirements.txt").trim().split("\n"));
    const expected = /```text\n([^]*?)```/.exec(textOf("README.md"))?.[1];
    await shell.run("npm run types", project);
    for (const [server, client] of [
      ["npm run server", `"${python}" client.py`],
      [`"${python}" server.py`, "npm run --silent client"],
    ]) {
      const port = await listening(shell, `PORT=0 ${server}`, project);
      assert.equal(await shell.run(`PORT=${port} ${client} 2>stderr.log || cat stderr.log`, project), expected);
    }
  },

  async "esbuild-bundle"(shell, project) {
    await shell.run("npm run types && npm run build && rm -r node_modules greeter.proto", project);
    const port = await listening(shell, "PORT=0 node dist/greeter.mjs", project);
    assert.equal(await shell.run(`PORT=${port} node dist/greeter.mjs Ada`, project), "Hello, Ada!\n");
  },
};

const screenshots = process.env["SCREENSHOTS"];
const tarball = await packedTarball();
const folder = folderWithShop(tarball);
const clone = join(folder, "pipit");

for (const name of projectsUnder("examples").map((path) => basename(path))) {
  test(`examples/${name} works with the tarball`, async (t) => {
    const check = checks[name];
    assert.ok(check !== undefined, `test/e2e/install/examples.test.ts has no check for ${name}`);
    const shell = new Shell(t);
    const filter = (path: string): boolean =>
      !/^(node_modules|dist|generated|\.venv|\.next|.*\.db)$/.test(basename(path));
    cpSync(join(root, "examples", name), join(clone, "examples", name), { recursive: true, filter });
    const [copy = "", install] = codeBlock(`examples/${name}/README.md`, "cp -r examples/").split("\n");
    await shell.run(scriptOf(`${copy}\n${install}`), clone);
    await check(shell, join(clone, copy.replace(/.* && cd /, "")), t);
  });
}

test("docs/web-tutorial.md works with the tarball", (t) => followWebTutorial(t, tarball, screenshots));

/** Starts a server, and returns the port that it prints. */
async function listening(shell: Shell, line: string, project: string): Promise<string> {
  const server = shell.start(line, project);
  const printed = /Listening on port (\d+)\n/;
  await server.prints(printed);
  return printed.exec(server.output())?.[1] ?? "";
}

/** Uses a page in Chromium, and asserts that its console shows no error. */
async function inBrowser(t: TestContext, url: string, use: (page: Page) => Promise<void>): Promise<void> {
  if (noBrowser !== false) return t.skip(noBrowser);
  const { page, complaints } = await openPage(t, url, { ready: "button" });
  await use(page);
  if (screenshots !== undefined) {
    await page.screenshot({ path: join(screenshots, `${/\/(\S+)/.exec(t.name)?.[1]}.png`), fullPage: true });
  }
  assert.deepEqual(complaints, []);
}
