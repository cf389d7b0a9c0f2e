// The call guarantees, with the fetch client and the local client. A test is skipped only for a reason in `gaps`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { guarantees } from "../guarantees/all.ts";
import { fetchWorld, localWorld } from "../support/fetch-worlds.ts";
import { protocols } from "../support/protocols.ts";
import type { GuaranteeTestOptions } from "../support/suite.ts";
import type { World } from "../support/world.ts";

/** Something that these clients lack. */
interface Gap {
  /** The options, methods and kinds of call that need it. A test that uses one is skipped at that point. */
  readonly features?: readonly string[];
  /** The beginnings of the names of tests that rely on it without asking for it. */
  readonly tests?: readonly string[];
}

/** By what the clients lack, which is the reason for skipping a test. */
const gaps: Readonly<Record<string, Gap>> = {
  "Request streams": { features: ["client_stream", "bidi"] },
  "Retries and hedging": {
    features: ["retry", "retries", "hedge", "idempotency", "waitForReady"],
    tests: ["unavailable from a handler is retried", "resource_exhausted is retried", "with timeoutMs: Infinity"],
  },
  "An inherited deadline, cancellation or trace": {
    features: ["context"],
    tests: ["a call through three servers has one deadline", "a cancel reaches nested calls"],
  },
  "The option `newest`": { features: ["newest"] },
  "Interceptors and observers": { features: ["use", "observer", "fallback"] },
  "Load balancing, tags and priorities": { features: ["targets", "tag", "criticality"] },
  "Control of connections": {
    features: ["close", "transport", "concurrency", "connectionWindowBytes"],
    tests: ["the slots of thousands of cancelled calls"],
  },
  "Separate size limits": { features: ["maxSendMessageBytes", "maxReceiveMessageBytes", "maxMetadataBytes"] },
  "Exact metadata": {
    tests: [
      "all values of all metadata arrive",
      "metadata reaches the handler;",
      "sendMetadata sends the headers of a stream",
      "an idempotency key arrives unchanged",
    ],
  },
  "One-way calls that do not wait": {
    tests: ["identify guards streams and one-way calls too", "one-way calls that wait at the server"],
  },
  "A socket, in the local client": { features: ["sockets"] },
};

type Body = (world: World) => Promise<void>;

const tests = new Map<string, Body>();
for (const guarantee of guarantees) {
  guarantee((name: string, ...rest: readonly [Body] | readonly [GuaranteeTestOptions, Body]) => {
    const [{ only, needs = [] }, body] = rest.length === 1 ? [{} as GuaranteeTestOptions, rest[0]] : rest;
    if (only === undefined && !needs.some((need) => protocols.http1.cannot.includes(need))) tests.set(name, body);
  });
}

const gapWith = (matches: (gap: Gap) => boolean | undefined): string | undefined =>
  Object.entries(gaps).find(([, gap]) => matches(gap))?.[0];

for (const [client, createWorld] of Object.entries({ fetch: fetchWorld, local: localWorld })) {
  for (const [name, body] of tests) {
    const skip = gapWith((gap) => gap.tests?.some((start) => name.startsWith(start))) ?? false;
    test(`${name} [${client} client]`, { skip, timeout: 120_000 }, async (t) => {
      let missing: string | undefined;
      const world = createWorld((feature) => {
        missing = gapWith((gap) => gap.features?.includes(feature));
        throw new Error(`The ${client} client lacks "${feature}": list it in gaps`);
      });
      t.after(() => world.end());
      await body(world).catch((error: unknown) => {
        if (missing === undefined) throw error;
      });
      if (missing !== undefined) t.skip(missing);
    });
  }
}

test("each test that a gap names exists", () => {
  const starts = Object.values(gaps).flatMap((gap) => gap.tests ?? []);
  assert.deepEqual(
    starts.filter((start) => ![...tests.keys()].some((name) => name.startsWith(start))),
    [],
  );
});
