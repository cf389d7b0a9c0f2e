import assert from "node:assert/strict";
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
