// The example of docs/dubbo.md, with Java at the other end.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { examplesIn, writeExample } from "../../../tooling/readme-examples.ts";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";

const timeout = 120_000;
const page = "docs/dubbo.md";

const folder = mkdtempSync(join(tmpdir(), "pipit-dubbo-example-"));
symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
const [example] = examplesIn(page);
assert.ok(example !== undefined && example.files.get("client.ts")?.includes(`"${host}:50051"`));
const files = join(writeExample(folder, example), "..");
// On a busy machine, Java needs more than Pipit's default timeouts for its first handshake and reply.
edit("client.ts", "createClient({", "$& connection: { connectTimeoutMs: 60_000 }, defaults: { timeoutMs: 60_000 },");
const java = [
  "-cp",
  process.env["DUBBO_3_CLASS_PATH"] ?? "",
  "-XX:TieredStopAtLevel=1",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
  // On a busy machine, Java needs more than Dubbo's 3 s for its first connection and call.
  "-Ddubbo.consumer.timeout=60000",
  "-Ddubbo.consumer.parameters=[{connect.timeout:60000}]",
];
const node = ["--conditions=pipit-source", "--import", "tsx"];

/** Changes a file of the example. */
function edit(name: string, part: string, replacement: string): void {
  writeFileSync(join(files, name), replaced(readFileSync(join(files, name), "utf8"), part, replacement));
}

let server: ChildProcess | undefined;
after(() => {
  server?.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

test("the interface in the manual is that of the programs in Java", () => {
  const [, shown] = /```java\n(package [^`]*)```/.exec(readFileSync(join(root, page), "utf8")) ?? [];
  assert.equal(shown, readFileSync(join(import.meta.dirname, "java/org/acme/example/UserService.java"), "utf8"));
});

test("a consumer in Java calls the server of the manual", { timeout }, async () => {
  server = spawn("node", [...node, "server.ts"], { cwd: files, stdio: ["ignore", "pipe", "inherit"] });
  await once(server.stdout as NodeJS.ReadableStream, "data");
  const { ok, output } = await run("java", [...java, "org.acme.example.Consumer"]);
  assert.ok(ok, output);
  assert.match(output, /^7 Ann of eu ACTIVE\nno user -1$/m);
  server.kill("SIGKILL");
  await once(server, "exit");
});

test("the client of the manual calls a provider in Java", { timeout }, async () => {
  server = spawn("java", [...java, "org.acme.example.Provider"], { stdio: ["ignore", "pipe", "inherit"] });
  await once(server.stdout as NodeJS.ReadableStream, "data");
  const { ok, output } = await run("node", [...node, "client.ts"], { cwd: files });
  assert.ok(ok, output);
  assert.equal(output.trim(), "{ id: 7, name: 'Bo of eu', status: 'ACTIVE' }");
  server.kill("SIGKILL");
  await once(server, "exit");
});

test("with the manual's settings for TLS, Java and Pipit call each other", { timeout: 2 * timeout }, async () => {
  const certificates = join(root, "packages/transport-tcp/test/certificates");
  const pem = (name: string): string => JSON.stringify(readFileSync(join(certificates, name), "utf8"));
  edit("server.ts", "dubbo()", `dubbo({ tls: { cert: ${pem("server.pem")}, key: ${pem("server.key")} } })`);
  edit("client.ts", "dubbo()", `dubbo({ tls: { ca: ${pem("authority.pem")} } })`);
  const [provider = [], consumer = []] = replaced(codeBlock(page, "dubbo.ssl"), "ca.pem", "authority.pem")
    .split("# a consumer")
    .map((settings) => (settings.match(/^dubbo.+/gm) ?? []).map((line) => `-D${line}`));

  server = spawn("node", [...node, "server.ts"], { cwd: files, stdio: ["ignore", "pipe", "inherit"] });
  await once(server.stdout as NodeJS.ReadableStream, "data");
  const called = await run("java", [...java, ...consumer, "org.acme.example.WithTls", "Consumer"], {
    cwd: certificates,
  });
  assert.match(called.output, /^7 Ann of eu ACTIVE$/m);
  server.kill("SIGKILL");
  await once(server, "exit");

  const command = [...java, ...provider, "org.acme.example.WithTls", "Provider"];
  server = spawn("java", command, { cwd: certificates, stdio: ["ignore", "pipe", "inherit"] });
  await once(server.stdout as NodeJS.ReadableStream, "data");
  assert.match((await run("node", [...node, "client.ts"], { cwd: files })).output, /Bo of eu/);
});
