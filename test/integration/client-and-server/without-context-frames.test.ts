import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

const program = `
import { AsyncLocalStorage } from "node:async_hooks";
import { createClient, createServer, service, string, unary } from "pipit";

const Session = service("test.Session", { enter: unary(string, string) });
const user = new AsyncLocalStorage();
const server = user.run("nobody", createServer).handle(Session, {
  enter(name) {
    const found = user.getStore();
    user.enterWith(name);
    return found;
  },
});
const { host, port } = await server.listen();
const client = createClient({ target: host + ":" + port });
for (const name of ["alice", "bob"]) console.log(await client.service(Session).enter(name));
await Promise.all([client.close(), server.close()]);
`;

test("without context frames, a store that a handler enters does not reach the next call", () => {
  const args = [
    "--no-async-context-frame",
    "--conditions=pipit-source",
    "--import=tsx",
    "--input-type=module",
    "--eval",
    program,
  ];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(stdout, "nobody\nnobody\n", stdout + stderr);
});
