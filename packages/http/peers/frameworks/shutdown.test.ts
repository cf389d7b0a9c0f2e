// The recipes of docs/frameworks.md, as printed, each in a process that gets SIGTERM while a successor takes its port.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { on, once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { date, string, struct } from "@pipit/codec";
import { serverStream, service, unary } from "@pipit/core";
import { freePort } from "../../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { until } from "../../../../tooling/until.ts";
import { createFetchClient } from "../../src/client.ts";
import { http } from "../../src/index.ts";
import { collect } from "../../test/server/adapters.ts";

const printed = (text: string): string => codeBlock("docs/frameworks.md", text);
const timeoutMs = 60_000;

const Probe = service("test.Probe", {
  name: unary(string, string),
  ticks: serverStream(struct({}), date, { subscription: true }),
});

/** A service that answers with its process's name. The request "hold" waits for a message from the test. */
const probe = `
  import { once } from "node:events";
  import { date, serverStream, service, string, struct, unary } from "pipit";
  export const Probe = service("test.Probe", {
    name: unary(string, string),
    ticks: serverStream(struct({}), date, { subscription: true }),
  });
  export const handlers = {
    async name(request) {
      if (request === "hold") await (process.send("holding"), once(process, "message"));
      return process.env.NAME;
    },
    async *ticks(_, { signal }) {
      yield new Date();
      await once(signal, "abort");
    },
  };`;

const importProbe = 'import { handlers, Probe } from "./probe.ts";\n';

const nestProvider = `${importProbe}
  import { Module } from "@nestjs/common";
  import { NestFactory } from "@nestjs/core";
  ${replaced(printed("class InventoryService"), "50051", "Number(process.env.PORT)")}
  @Module({ providers: [InventoryService] })
  class AppModule {}
  const app = await NestFactory.create(AppModule);
  app.get(InventoryService).server.handle(Probe, handlers);
  await app.enableShutdownHooks().listen(0, "127.0.0.1");`;

const ownPort = `
  import { shutdownOnSignals } from "pipit";
  import { http } from "pipit/http";
  import { server } from "./rpc.ts";
  await server.listen({ port: Number(process.env.PORT), transport: http({ basePath: "/rpc" }) });
  shutdownOnSignals(server);`;

/** Loads the libraries at once, and runs `main.ts` when the test asks, so that the successor starts within `graceMs`. */
function launcherOf(main: string): string {
  const libraries = Array.from(main.matchAll(/from ("[^.][^"]*")/g), ([, name]) => `import ${name};`);
  return `${libraries.join("\n")}
    import { once } from "node:events";
    process.send("loaded");
    await once(process, "message");
    await import("./main.ts");
    process.send("started");`;
}

function writeProject(t: TestContext, main: string): string {
  const project = mkdtempSync(join(process.env["FRAMEWORKS"] as string, "project-"));
  t.after(() => rmSync(project, { recursive: true, force: true }));
  mkdirSync(join(project, "node_modules"));
  for (const name of ["pipit", "zod"])
    symlinkSync(join(root, "node_modules", name), join(project, "node_modules", name), "junction");
  const rpc = replaced(printed("// rpc.ts"), /publicMethods: .*/, "publicMethods: [Greeter, Probe],");
  const inventory = 'export const Inventory = service("test.Inventory", { getStock: unary(z.string(), z.int()) });';
  const files = {
    "package.json": '{ "type": "module" }',
    "tsconfig.json": '{ "compilerOptions": { "experimentalDecorators": true } }',
    "contract.ts": printed("// contract.ts") + inventory,
    "probe.ts": probe,
    "rpc.ts": importProbe + replaced(rpc, ".handle(Greeter", ".handle(Probe, handlers)$&"),
    "main.ts": main,
    "launcher.ts": launcherOf(main),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  return project;
}

async function launch(t: TestContext, project: string, name: string, port: number) {
  const child = fork("launcher.ts", {
    cwd: project,
    env: { ...process.env, NAME: name, PORT: String(port) },
    execArgv: ["--conditions=pipit-source", "--import", import.meta.resolve("tsx")],
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  t.after(() => child.kill("SIGKILL"));
  const exited = once(child, "exit");
  const messages = on(child, "message", { close: ["exit"] });
  const expect = async (message: string): Promise<void> => assert.equal((await messages.next()).value?.[0], message);
  await expect("loaded");
  async function start(): Promise<void> {
    child.send("start");
    await expect("started");
    await until(() => isOpen(port));
  }
  return { child, exited, expect, start };
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  try {
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

function clientsOf(t: TestContext, port: number, isHttp: boolean) {
  const url = `http://127.0.0.1:${port}/rpc`;
  const where = isHttp ? { target: url, transport: http() } : { target: `127.0.0.1:${port}` };
  const client = createClient({ ...where, defaults: { timeoutMs } });
  t.after(() => client.close({ graceMs: 0 }));
  return [client.service(Probe), ...(isHttp ? [createFetchClient(Probe, { url, timeoutMs })] : [])];
}

const hosts = [
  { host: "Express", main: printed("express.json()") },
  { host: "Fastify", main: printed("import Fastify") },
  { host: "Hono", main: printed("@hono/node-server") },
  // After its hooks, NestJS ends the process with the signal that it got.
  { host: "NestJS, mounted", main: printed("class AppModule"), exit: [null, "SIGTERM"] },
  { host: "NestJS, with a provider's port", main: nestProvider, exit: [null, "SIGTERM"], isHttp: false },
  { host: "Pipit's own port", main: ownPort },
];

for (const { host, main, exit = [0, null], isHttp = true } of hosts) {
  test(`at SIGTERM, a call ends, a subscription is ended, and later calls reach the successor [${host}]`, async (t) => {
    const project = writeProject(t, main);
    const port = await freePort();
    const [old, successor] = await Promise.all([launch(t, project, "old", port), launch(t, project, "new", port)]);
    await old.start();
    const clients = clientsOf(t, port, isHttp);
    const running: Promise<string>[] = [];
    const subscriptions: Promise<void>[] = [];
    for (const client of clients) {
      running.push(client.name("hold"));
      await old.expect("holding");
      const ticks = client.ticks({});
      await ticks.next();
      subscriptions.push(assert.rejects(collect(ticks), { code: "unavailable" }));
      // This leaves an idle connection.
      assert.equal(await client.name(""), "old");
    }

    old.child.kill("SIGTERM");
    await Promise.all(subscriptions);
    await until(async () => !(await isOpen(port)));
    await successor.start();
    const namesNow = (): Promise<string[]> => Promise.all(clients.map((client) => client.name("")));
    const [allOld, allNew] = [clients.map(() => "old"), clients.map(() => "new")];
    assert.deepEqual(await namesNow(), allNew);
    old.child.send("release");
    assert.deepEqual(await Promise.all(running), allOld);
    for (let i = 0; i < 30; i++) assert.deepEqual(await namesNow(), allNew);
    assert.deepEqual(await old.exited, exit);
  });
}

test("in Express, no other spelling of a path passes a guard on a service", async (t) => {
  const guard = 'app.use("/rpc/test.Probe", (_, response) => response.sendStatus(403));\n$&';
  const port = await freePort();
  const project = writeProject(t, replaced(printed("express.json()"), 'app.use("/rpc"', guard));
  await (await launch(t, project, "old", port)).start();
  for (const prefix of ["/rpc", "/RPC", "/rpc/", "/rpc/x", "/rpc/rpc"]) {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: '""' };
    const response = await fetch(`http://127.0.0.1:${port}${prefix}/test.Probe/name`, init);
    assert.match(`${response.status} ${prefix}`, /^40[34] /);
  }
});
