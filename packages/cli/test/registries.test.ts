import assert from "node:assert/strict";
import { test } from "node:test";
import { createServer, gossipRegistry, service, string, struct, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { nacosRegistry } from "pipit/registry/nacos";
import { FakeNacos } from "../../registry-drivers/test/remote/fake-nacos.ts";
import { isRegistry, openRegistry, type RegistryOptions } from "../src/shell/registries.ts";
import type { Terminal } from "../src/shell/terminal.ts";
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

test("a full name selects only its service, and a name that matches the services of other servers is refused", async () => {
  await using registry = gossipRegistry({ host: "127.0.0.1", onEvent: () => undefined });
  const address = `gossip:127.0.0.1:${(await registry.open()).port}`;
  async function serve(packageName: string): Promise<AsyncDisposable> {
    const Orders = service(`${packageName}.Orders`, { find: unary(struct({}), struct({ by: string })) });
    const proto = parseProto(`syntax = "proto3"; package ${packageName};
      message M { string by = 1; } service Orders { rpc Find(M) returns (M); }`);
    const server = createServer({ registry, reflection: true }).handle(Orders, { find: () => ({ by: packageName }) });
    await server.listen({ host: "127.0.0.1", port: 0, transport: [tcp(), grpc({ proto, reflection: true })] });
    return { [Symbol.asyncDispose]: () => server.close({ graceMs: 0 }) };
  }
  await using _shop = await serve("shop");
  await using _staging = await serve("staging.shop");
  assert.equal((await pipit(["stats", address, "shop.Orders"])).out.split("\n").length, 1);
  assert.deepEqual(await pipit(["call", address, "shop.Orders/find"]), { code: 0, out: '{"by":"shop"}', errors: "" });
  for (const args of [
    ["call", address, "Orders/find"],
    ["stats", address, "Orders"],
    ["describe", `grpc://${address}`, "Orders"],
  ]) {
    const { code, errors } = await pipit(args);
    assert.equal(code, 2);
    assert.match(errors, /^"Orders" matches shop\.Orders and staging\.shop\.Orders\. Give the full name/);
  }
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

test("every registry needs encryption for other machines, and the error names --allow-plaintext", async () => {
  const login = { PIPIT_REGISTRY_USER: "ada", PIPIT_REGISTRY_PASSWORD: "secret" };
  const token = { PIPIT_REGISTRY_TOKEN: "secret" };
  for (const [args, environment] of [
    [["etcd:registry.invalid:1"], login],
    [["zookeeper:registry.invalid:1"], login],
    [["nacos:registry.invalid:1", "--login-url", "https://registry.invalid"], login],
    [["kubernetes:a", "--api-server", "http://registry.invalid:1"], token],
    [["gossip:127.0.0.1:1", "--host", "192.0.2.1"], {}],
  ] as const) {
    const { code, errors } = await pipit(["instances", ...args], "", environment);
    assert.equal(code, 2, errors);
    assert.match(errors, /(GOSSIP_KEY|PIPIT_REGISTRY_).* --allow-plaintext/);
    assert.doesNotMatch(errors, /option/i);
  }
});

test("--allow-plaintext reaches every registry", async () => {
  const options = { allowPlaintext: true, apiServer: "http://registry.invalid:1" } as RegistryOptions;
  const environment = { PIPIT_REGISTRY_USER: "ada", PIPIT_REGISTRY_PASSWORD: "secret", PIPIT_REGISTRY_TOKEN: "secret" };
  const terminal = { environment } as unknown as Terminal;
  // These registries connect only when they are used.
  for (const scheme of ["etcd", "zookeeper", "consul", "nacos", "kubernetes"]) {
    await (await openRegistry(`${scheme}:registry.invalid:1`, options, terminal)).registry.close();
  }
  // Gossip gets as far as binding the address, which this machine does not have.
  const gossip = openRegistry("gossip:127.0.0.1:1", { ...options, host: "192.0.2.1" }, terminal);
  await assert.rejects(gossip, { code: "EADDRNOTAVAIL" });
});
