import assert from "node:assert/strict";
import { test } from "node:test";
import { createInstance } from "../instances/instance.ts";
import { encodeInstance, InstanceRecordError, instanceKey } from "./instance-record.ts";
import { ServiceView } from "./service-view.ts";

test("records become instances of their service, up or draining", () => {
  const view = new ServiceView();
  put(view, "node1", "a");
  put(view, "node1", "b", { draining: true });
  put(view, "node2", "c", { service: "other" });
  assert.deepEqual(view.takeChanged(), ["greeter", "other"]);
  assert.deepEqual(view.takeChanged(), []);
  assert.deepEqual(show(view), ["a up", "b draining"]);
  assert.deepEqual(show(view, "other"), ["c up"]);
  assert.deepEqual(view.services(), ["greeter", "other"]);
});

test("the instances of a suspect member are suspect until it is alive again", () => {
  const view = new ServiceView();
  put(view, "node1", "a");
  put(view, "node2", "b");
  view.takeChanged();
  view.setMember("node1", "suspect");
  assert.deepEqual(view.takeChanged(), ["greeter"]);
  assert.deepEqual(show(view), ["a suspect", "b up"]);
  view.setMember("node1", "suspect");
  assert.deepEqual(view.takeChanged(), []);
  view.setMember("node1", "alive");
  assert.deepEqual(show(view), ["a up", "b up"]);
});

test("an address that leads to this machine itself is left out if its owner is on another one", () => {
  const view = new ServiceView();
  view.setMember("node1", "alive", true);
  put(view, "node1", "a", { host: "10.0.0.1" });
  put(view, "node2", "b", { host: "127.0.0.1" });
  assert.deepEqual(show(view), ["a up", "b up"]);
  for (const host of ["127.0.0.1", "::1", "localhost", "unix:/run/a.sock"]) {
    put(view, "node1", "a", { host: "10.0.0.1" });
    const message =
      `"a" for "greeter" is on another machine with the local-only address ${host}. ` +
      "Pass `host` or `advertise` to its `listen`";
    assert.throws(() => put(view, "node1", "a", { host }), { name: "InstanceRecordError", message });
    assert.deepEqual(show(view), ["b up"]);
  }
  view.setMember("node1", "dead", true);
  view.setMember("node1", "alive", false);
  put(view, "node1", "a", { host: "127.0.0.1" });
  assert.deepEqual(show(view), ["a up", "b up"], "it has restarted on this machine");
});

test("an instance that did not change is the same object in the next view", () => {
  const view = new ServiceView();
  put(view, "node1", "a");
  const [before] = view.instances("greeter");
  put(view, "node2", "b");
  assert.equal(
    view.instances("greeter").find(({ id }) => id === "a"),
    before,
  );
});

test("an instance that two members announce appears once, the newer one", () => {
  for (const order of [
    [1, 2],
    [2, 1],
  ]) {
    const view = new ServiceView();
    for (const generation of order) put(view, `node${generation}`, "a", { generation });
    assert.deepEqual(
      view.instances("greeter").map(({ generation }) => generation),
      [2],
    );
  }
});

test("a live instance is preferred to a stale one with the same id, whatever their generations", () => {
  const view = new ServiceView();
  put(view, "node1", "a", { generation: 9 });
  fail(view, "node1", "a");
  assert.deepEqual(show(view), ["a stale"]);
  put(view, "node2", "a", { generation: 1, draining: true });
  assert.deepEqual(show(view), ["a draining"]);
});

test("stale instances end when their time is over, and nothing is remembered then", () => {
  const view = new ServiceView({ holdMs: 1_000 });
  put(view, "node1", "a");
  assert.equal(view.nextExpiryMs, undefined);
  fail(view, "node1", "a");
  assert.equal(view.nextExpiryMs, 1_000);
  view.takeChanged();
  view.expire(999);
  assert.deepEqual(view.takeChanged(), []);
  view.expire(1_000);
  assert.deepEqual(view.takeChanged(), ["greeter"]);
  assert.deepEqual([show(view), view.nextExpiryMs], [[], undefined]);
});

test("a stale instance is dropped if its owner returns and says farewell", () => {
  const view = new ServiceView();
  put(view, "node1", "a");
  fail(view, "node1", "a");
  view.remove("node1", instanceKey("greeter", "a"), "left", 0);
  assert.deepEqual(show(view), []);
});

test("markAllStale makes all instances stale", () => {
  const view = new ServiceView();
  put(view, "node1", "a");
  view.takeChanged();
  view.markAllStale();
  assert.deepEqual(view.takeChanged(), ["greeter"]);
  assert.deepEqual(show(view), ["a stale"]);
});

test("the members that have an instance are found by its id, for all services", () => {
  const view = new ServiceView();
  put(view, "node1", "a/1");
  put(view, "node1", "a/1", { service: "other" });
  put(view, "node2", "1");
  assert.deepEqual(view.ownersOf("a/1"), ["node1"]);
  assert.deepEqual(view.ownersOf("1"), ["node2"]);
  assert.deepEqual(view.ownersOf("2"), []);
});

test("a malformed record changes nothing", () => {
  const view = new ServiceView();
  assert.throws(() => view.put("node1", 1, "greeter/a", new Uint8Array(3), 0), InstanceRecordError);
  view.remove("node1", "no slash", "removed", 0);
  view.remove("node1", "%/a", "failed", 0);
  assert.deepEqual(view.takeChanged(), []);
});

interface Options {
  readonly host?: string;
  readonly service?: string;
  readonly generation?: number;
  readonly draining?: boolean;
}

function put(view: ServiceView, owner: string, id: string, options: Options = {}): void {
  const { service = "greeter", generation = 1, draining = false, host = "h" } = options;
  const instance = createInstance({ id, service, host, port: 1 }, generation);
  view.put(owner, 7, instanceKey(service, id), encodeInstance({ instance, draining }), 0);
}

function fail(view: ServiceView, owner: string, id: string): void {
  view.remove(owner, instanceKey("greeter", id), "failed", 0);
}

function show(view: ServiceView, service: string = "greeter"): string[] {
  return view
    .instances(service)
    .map(({ id, state }) => `${id} ${state}`)
    .sort();
}
