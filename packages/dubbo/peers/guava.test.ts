// Java providers and consumers that put Guava's immutable collections where their interface declares the JDK's.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { array, createClient, createServer, record, service, set, string, tuple, unary } from "pipit";
import { JavaPeer } from "./java-peer.ts";

const timeout = 300_000;
const Catalog = service("org.acme.Catalog", {
  list: unary(string, array(string)),
  set: unary(string, set(string)),
  map: unary(string, record(string)),
  store: unary(tuple([array(string), set(string), record(string)]), string),
});
const overloads = { list: ["java.lang.String"], set: ["java.lang.String"], map: ["java.lang.String"] };

// Dubbo 3.3 sends only classes that the interface mentions, or that are in its allow list.
const allowed = "com.google.common.collect.,org.acme.";
const java = new JavaPeer({ settings: { "dubbo.security.serialize.allowedClassList": allowed } });
after(() => java.stop());
const provided = java.ask("provide-catalog dubbo,tri 20880,50051");

for (const [protocol, scheme, port] of [
  ["dubbo", "dubbo", 20880],
  ["triple", "tri", 50051],
] as const) {
  for (const [calls, options] of [
    ["ordinary", { overloads }],
    ["generic", {}],
  ] as const) {
    test(`Guava's collections arrive in the replies to ${calls} calls over ${protocol}`, { timeout }, async (t) => {
      await provided;
      const client = createClient({ target: `${host}:${port}`, transport: dubbo({ protocol, ...options }) });
      t.after(() => client.close());
      const catalog = client.service(Catalog);
      for (const kind of ["plain", "reversed", "asList", "values"]) {
        assert.deepEqual(await catalog.list(kind), ["a", "b"], kind);
      }
      for (const kind of ["plain", "sorted", "keySet", "enum"]) {
        assert.deepEqual(await catalog.set(kind), new Set(["a", "b"]), kind);
      }
      for (const kind of ["plain", "sorted", "bi", "inverse", "enum"]) {
        assert.deepEqual(await catalog.map(kind), { a: "1", b: "2" }, kind);
      }
      const all = async (kind: string) => [await catalog.list(kind), await catalog.set(kind), await catalog.map(kind)];
      assert.deepEqual(await all("empty"), [[], new Set(), {}]);
      assert.deepEqual(await all("single"), [["a"], new Set(["a"]), { a: "1" }]);
    });
  }

  test(`Guava's collections arrive as arguments over ${protocol}, and an object as an attachment is dropped`, {
    timeout,
  }, async (t) => {
    await provided;
    const seen: unknown[] = [];
    const unused = () => assert.fail("Java calls only store");
    const server = createServer().handle(Catalog, {
      list: unused,
      set: unused,
      map: unused,
      store(request, { metadata }) {
        seen.push(
          request,
          ["text", "number", "object"].map((name) => metadata.get(name)),
        );
        return "stored";
      },
    });
    t.after(() => server.close({ graceMs: 0 }));
    const own = await server.listen({ host, transport: dubbo({ protocol }) });
    assert.deepEqual(await java.ask(`call-catalog ${scheme}://${host}:${own.port}`), ["stored"]);
    assert.deepEqual(seen, [
      [["a", "b"], new Set(["c", "d"]), { a: "1", b: "2" }],
      ["acme", "7", undefined],
    ]);
  });
}
