import assert from "node:assert/strict";
import { test } from "node:test";
import type { ServerCall } from "../call/server-call.ts";
import { callerScope, hostOf } from "./caller-scope.ts";

const cases: readonly (readonly [address: string, host: string])[] = [
  ["10.0.0.1:5000", "10.0.0.1"],
  ["[2001:db8:1:2:aaaa:bbbb:cccc:dddd]:5000", "2001:db8:1:2::/64"],
  ["[2001:db8:1:2::1]:5001", "2001:db8:1:2::/64"],
  ["[2001:DB8:1:2::]:5001", "2001:db8:1:2::/64"],
  ["[2001:0db8:0001:0003::1]:5001", "2001:db8:1:3::/64"],
  ["[2001:db8::7]:5001", "2001:db8:0:0::/64"],
  ["[2001:db8::7:0:0:0:1]:5001", "2001:db8:0:7::/64"],
  ["[::1]:5000", "0:0:0:0::/64"],
  ["[::]:5000", "0:0:0:0::/64"],
  ["[fe80::1%eth0]:5000", "fe80:0:0:0::/64"],
  ["[::ffff:192.0.2.7]:5000", "192.0.2.7"],
  ["[::ffff:c000:207]:5000", "192.0.2.7"],
  ["[::ffff:192.168.100.200]:5000", "192.168.100.200"],
  ["[::ffff:192.0.2.7%eth0]:5000", "192.0.2.7"],
  ["[::ffff:255.255.255.255]:5000", "255.255.255.255"],
  ["[1::ffff:c000:207]:5000", "1:0:0:0::/64"],
  ["[::1:ffff:c000:207]:5000", "0:0:0:0::/64"],
  ["[::fffe:c000:207]:5000", "0:0:0:0::/64"],
  ["[1:2:3:4::5:6:7:8]:1", "1:2:3:4::/64"],
  ["[1:2:3:4::5:6:7:8:9]:1", "[1:2:3:4::5:6:7:8:9]"],
  ["[2001:db8::ffff:c000:207]:5000", "2001:db8:0:0::/64"],
  ["[64:ff9b::192.0.2.7]:5000", "64:ff9b:0:0::/64"],
  ["unix:/run/x.sock", "unix"],
  ["client-3:1", "client-3"],
  ["2001:db8::1:5000", "2001:db8::1"],
  ["[1:2:3:4:5:6:7:10000]:1", "[1:2:3:4:5:6:7:10000]"],
  ["[what]:1", "[what]"],
  ["[1:2:3]:1", "[1:2:3]"],
  ["[1:2:3:4:5:6:7:8:9]:1", "[1:2:3:4:5:6:7:8:9]"],
];

for (const [address, host] of cases) {
  test(`${address} calls from ${host}`, () => assert.equal(hostOf(address), host));
}

const certificate = { fingerprint256: "AB:CD" };

/** A call with only the members that name its caller. */
function callWith(members: Readonly<Record<string, unknown>>): ServerCall {
  const { identity, certificate: own, idempotencyKey, ...rest } = members;
  const incoming = { peer: { certificate: own }, idempotencyKey };
  return { core: { interceptors: [] }, entry: {}, peer: { identity }, incoming, ...rest } as unknown as ServerCall;
}

// Reply stores persist these names.
test("a caller is named by its user, or else by callerKey or its identity", () => {
  const [plain, keyed] = [callerScope(undefined, false), callerScope(() => "tenant", false)];
  assert.equal(plain(callWith({ userId: "ada", identity: "gateway" })), '{"user":"ada"}');
  assert.equal(keyed(callWith({ userId: "ada" })), '{"user":"ada","key":"tenant"}');
  assert.equal(keyed(callWith({ identity: "billing" })), "tenant");
  assert.equal(plain(callWith({ identity: "billing", certificate })), "billing");
  assert.equal(plain(callWith({})), "");
  for (const caller of [{ certificate }, { identity: true, certificate }, { identity: {} }])
    assert.throws(() => plain(callWith(caller)), { code: "failed_precondition", handled: "no", message: /callerKey/ });
});

test("the certificate of an anonymous caller keeps it apart from others", () => {
  const scope = callerScope(undefined, true);
  for (const identity of [undefined, true])
    assert.equal(scope(callWith({ identity, certificate })), '{"anonymous":"AB:CD"}');
  assert.equal(scope(callWith({ identity: "billing", certificate })), '{"anonymous":"billing"}');
  assert.equal(scope(callWith({})), '{"anonymous":""}');
});

test("an anonymous caller's key, if it sends one, needs 20 characters", () => {
  const scope = callerScope(undefined, true);
  for (const idempotencyKey of [undefined, "k".repeat(20)]) {
    assert.equal(scope(callWith({ idempotencyKey, identity: "gateway" })), '{"anonymous":"gateway"}');
  }
  assert.equal(callerScope(() => "tenant", true)(callWith({ identity: "gateway" })), '{"anonymous":"tenant"}');
  const refusal = { code: "invalid_argument", handled: "no", message: /at least 20 characters/ };
  assert.throws(() => scope(callWith({ idempotencyKey: "k".repeat(19) })), refusal);
});

test("a short key is refused if an interceptor or a middleware may check users whom the server cannot name", () => {
  const [plain, waived] = [callerScope(undefined, false), callerScope(() => "", false)];
  const idempotencyKey = "k".repeat(19);
  assert.equal(plain(callWith({ idempotencyKey })), "");
  for (const checked of [{ core: { interceptors: [() => {}] } }, { environment: {} }]) {
    const refusal = { code: "invalid_argument", handled: "no", message: /20 characters.*identify.*callerKey/ };
    assert.throws(() => plain(callWith({ ...checked, idempotencyKey })), refusal);
    // The name is that of a server without either, so replies that were stored before still match.
    assert.equal(plain(callWith({ ...checked, idempotencyKey: "k".repeat(20) })), "");
    assert.equal(plain(callWith(checked)), "");
    assert.equal(waived(callWith({ ...checked, idempotencyKey })), "");
    assert.equal(plain(callWith({ ...checked, idempotencyKey, identity: "billing" })), "billing");
  }
});

test("a callerKey that rejects or returns an empty list names no caller", async () => {
  for (const callerKey of [() => Promise.reject(new Error("No tenant")), () => []])
    assert.throws(() => callerScope(callerKey as never, false)(callWith({})), /^TypeError: Option callerKey/);
  // The test runner fails a test during which a rejection is unhandled.
  await new Promise(setImmediate);
});
