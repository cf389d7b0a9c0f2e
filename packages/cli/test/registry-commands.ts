import assert from "node:assert/strict";
import { createServer, type Registry, service, string, unary } from "pipit";
import { serveAdmin } from "pipit/server/admin";
import { pipit } from "./pipit.ts";

const Names = service("example.Names", { get: unary(string, string) });

/** Starts a server that answers with its id. */
export async function serveName(id: string, registry?: Registry) {
  const server = createServer({ id, registry, reflection: true }).handle(Names, { get: () => id });
  serveAdmin(server, { authorize: () => true });
  const { port } = await server.listen();
  return { server, port, [Symbol.asyncDispose]: () => server.close() };
}

/** Checks every command that takes a registry, which has the servers "a" and "b" of {@link serveName}. */
export async function checkCommands(
  address: string,
  options: readonly string[] = [],
  environment: Readonly<Record<string, string>> = {},
): Promise<void> {
  const run = async (command: string, ...args: string[]): Promise<string> => {
    const { code, out, errors } = await pipit(
      [command, address, ...args, ...options, "--timeout-ms", "60000"],
      "",
      environment,
    );
    assert.deepEqual([code, errors], [0, ""], command);
    return out;
  };
  const ids = (out: string): string[] =>
    out
      .split("\n")
      .map((line) => (JSON.parse(line) as { id: string }).id)
      .sort();
  assert.deepEqual(ids(await run("instances")), ["a", "b"]);
  assert.deepEqual(ids(await run("stats", "Names")), ["a", "b"]);
  const status = await run("status", "--json");
  assert.deepEqual(
    [ids(status), status.match(/"service":"example.Names".*"state":"serving"/g)?.length],
    [["a", "b"], 2],
  );
  assert.match(await run("call", "Names/get", '""'), /^"[ab]"$/);
  assert.match(await run("health", "Names"), /"status":"serving"/);
  assert.match(await run("describe", "Names"), /service\("example\.Names"/);
  assert.match(await run("openapi", "Names"), /example\.Names\/get/);
  assert.equal(await run("template", "Names/get"), '""');
}
