import assert from "node:assert/strict";
import { test } from "node:test";
import { nacosRegistry } from "pipit/registry/nacos";
import { startNacos } from "../../../registry-drivers/peers/extended/nacos-server.ts";
import { pipit } from "../../test/pipit.ts";
import { checkCommands, serveName } from "../../test/registry-commands.ts";

test("the commands find servers in a namespace and group of Nacos", { timeout: 240_000 }, async (t) => {
  const nacos = await startNacos();
  t.after(() => nacos.process.close());
  const server = `127.0.0.1:${nacos.port}`;
  const registry = nacosRegistry({ servers: [server], namespace: "shop", nacosGroup: "team" });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  await checkCommands(`nacos:${server}`, ["--prefix", "shop/team"]);
  assert.equal((await pipit(["instances", `nacos:${server}`])).errors, "No services are registered");
  const { errors } = await pipit(["instances", `nacos:${server}`], "", { PIPIT_REGISTRY_PASSWORD: "secret" });
  assert.match(errors, /PIPIT_REGISTRY_USER and PIPIT_REGISTRY_PASSWORD must be set together/);
});
