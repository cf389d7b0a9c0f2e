import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { createPrivateKey } from "node:crypto";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { identity } from "../../test/fixtures.ts";
import { TlsContextCache } from "./tls-contexts.ts";

const never = new Promise<never>(() => undefined);
const { cert: first, key } = identity("server");
const renewed = identity("renewed");

/** A cache whose `cert` function gives one answer per call, its clock, and the reported errors. */
function caching(cert: (question: number) => string | Promise<string>, keyOf: () => string = () => key) {
  const clock = virtualClock();
  const errors: string[] = [];
  let asked = 0;
  const cache = new TlsContextCache({ cert: () => cert(++asked), key: keyOf }, clock, ({ message }) =>
    errors.push(message),
  );
  return { cache, clock, errors, askedCount: () => asked };
}

test("a function that hangs while certificates are reloaded is called again after 30 s, and no connection waits meanwhile", async () => {
  const { cache, clock, errors, askedCount } = caching((question) => (question === 2 ? never : first));
  const earlier = await cache.get();
  await clock.advance(1_000);
  assert.equal(await clock.runUntil(Promise.resolve(cache.get())), earlier);
  await clock.advance(27_000);
  assert.equal(await cache.get(), earlier);
  assert.deepEqual([askedCount(), errors.length], [2, 1]);
  await clock.advance(1_000);
  assert.notEqual(await cache.get(), earlier);
  assert.deepEqual([askedCount(), errors.length], [3, 1]);
});

test("a function that hangs at the first load is called again after 30 s", async () => {
  const { cache, clock, askedCount } = caching((question) => (question === 1 ? never : first));
  void cache.get();
  await clock.advance(29_999);
  void cache.get();
  assert.equal(askedCount(), 1);
  await clock.advance(1);
  assert.equal((await cache.get()).main.options.cert, first);
  assert.equal(askedCount(), 2);
});

test("the result of an earlier load is dropped when a later one has finished first", async () => {
  let come: (late: string) => void = () => undefined;
  const late = new Promise<string>((resolve) => (come = resolve));
  let current = key;
  const { cache, clock } = caching(
    (question) => [first, late, renewed.cert][question - 1] ?? never,
    () => current,
  );
  await cache.get();
  await clock.advance(1_000);
  void cache.get();
  await clock.advance(30_000);
  current = renewed.key;
  assert.equal((await cache.get()).main.options.cert, renewed.cert);
  await clock.advance(1);
  current = key;
  come(first);
  await clock.advance(0);
  assert.equal((await cache.get()).main.options.cert, renewed.cert);
});

test("a server that requests client certificates trusts no authority that its function for ca does not name", async () => {
  let ca: string | undefined;
  const options = { cert: first, key, ca: () => ca as string, requestClientCert: "optional" } as const;
  const errors: string[] = [];
  const clock = virtualClock();
  const cache = new TlsContextCache(options, clock, ({ message }) => errors.push(message));
  await assert.rejects(async () => cache.get(), /tls\.ca: the function returned no certificate/);
  ca = first;
  const earlier = await cache.get();
  ca = undefined;
  await clock.advance(1_000);
  assert.equal(await cache.get(), earlier);
  assert.equal(errors.length, 1);
});

test("certificates are reloaded once a second if any of them comes from a function", async () => {
  for (const [options, isReloaded] of [
    [{ cert: first, key, ca: first, names: { a: renewed } }, false],
    [{ cert: first, key: () => key }, true],
    [{ ca: () => first }, true],
    [{ names: { a: { cert: () => first, key } } }, true],
  ] as const) {
    const clock = virtualClock(5000);
    const cache = new TlsContextCache(options, clock, assert.ifError);
    const [earlier, concurrent] = await Promise.all([cache.get(), cache.get()]);
    await clock.advance(999);
    assert.deepEqual([concurrent === earlier, (await cache.get()) === earlier], [true, true]);
    await clock.advance(1);
    const later = await cache.get();
    // A new context would end the resumption of sessions.
    assert.deepEqual([later !== earlier, later.main === earlier.main], [isReloaded, true]);
    await clock.advance(0);
    assert.equal(clock.waitingCount, 0);
  }
});

test("PEM may be bytes or a list of parts, and a key may be encrypted", async () => {
  const passphrase = "secret";
  const encrypted = createPrivateKey(key).export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase });
  const options = {
    cert: new TextEncoder().encode(first),
    key: encrypted,
    passphrase,
    ca: [first, Buffer.from(renewed.cert)],
  };
  const { main } = await new TlsContextCache(options, virtualClock(), assert.ifError).get();
  assert.deepEqual([main.options.cert, main.options.ca], [first, `${first}\n${renewed.cert}`]);
});

test("a function runs in the async context of its transport, and any value that it throws is reported", async () => {
  const owner = new AsyncLocalStorage<string>();
  const { cache, clock, errors } = owner.run("transport", () =>
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- a user's function may do so
    caching((question) => (question === 1 ? first : Promise.reject(owner.getStore()))),
  );
  await cache.get();
  await clock.advance(1_000);
  await owner.run("call", () => cache.get());
  owner.disable();
  assert.deepEqual(errors, ["transport"]);
});
