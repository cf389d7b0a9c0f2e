import assert from "node:assert/strict";
import { test } from "node:test";
import { gossipRegistry } from "pipit";
import { nacosRegistry } from "pipit/registry/nacos";
import { FakeNacos } from "../../registry/test/remote/fake-nacos.ts";
import { isRegistry } from "../src/shell/registries.ts";
import { pipit } from "./pipit.ts";
import { checkCommands, serveName } from "./registry-commands.ts";

test("every command finds its servers by gossip", async () => {
  await using registry = gossipRegistry({ onEvent: () => undefined });
  const { port } = await registry.open();
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  await checkCommands(`gossip:127.0.0.1:${port}`);
});

test("every command finds servers that register in Nacos under another name", async (t) => {
  const nacos = new FakeNacos();
  const options = await nacos.listen();
  t.after(() => nacos.close());
  const registry = nacosRegistry({ ...options, names: () => "directory" });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  const login = new URL(`http://${options.servers.join()}`);
  // The command connects to the port 1,000 above the given one.
  const address = `nacos:127.0.0.1:${Number(login.port) + options.grpcPortOffset - 1_000}`;
  const environment = { PIPIT_REGISTRY_USER: options.user, PIPIT_REGISTRY_PASSWORD: options.password };
  await checkCommands(address, ["--login-url", login.href], environment);
});

test("a host may have the name of a registry", () => {
  const addresses = ["etcd:2379", "zookeeper:20880/org.Users", "constructor:a:1", "etcd:10.0.0.1:2379", "kubernetes:a"];
  assert.deepEqual(addresses.map(isRegistry), [false, false, false, true, true]);
});

test("mistakes in a registry's address or secrets are explained without printing a secret", async () => {
  for (const [args, environment, expected] of [
    [["instances", "etcd:ada:secret@127.0.0.1:1"], {}, /takes no credentials/],
    [["call", "etcd:127.0.0.1:1?password=secret", "A/b"], {}, /takes no credentials/],
    [["instances", "etdc:127.0.0.1:1"], {}, /Unknown registry .* gossip:, etcd:/],
    [["members", "etcd:127.0.0.1:1"], {}, /Only gossip has members/],
    [["instances", "kubernetes:a", "--api-server", "http://ada:secret@127.0.0.1:1"], {}, /server/],
    [["instances", "etcd:127.0.0.1:1"], { PIPIT_REGISTRY_PASSWORD_FILE: "secret" }, /PASSWORD_FILE names: ENOENT/],
    [["instances", "zookeeper:127.0.0.1:1"], { PIPIT_REGISTRY_PASSWORD: "secret" }, /must be set together/],
  ] as const) {
    const { code, errors } = await pipit(args, "", environment);
    assert.equal(code, 2, errors);
    assert.match(errors, expected);
    assert.doesNotMatch(errors, /secret/);
  }
});
