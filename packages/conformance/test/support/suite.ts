import { test } from "node:test";
import { sampleOf } from "../../../../tooling/sample.ts";
import { type MakeTransport, type MakeWorld, type World, worlds, worldsOf } from "./world.ts";

/**
 * What a wire protocol may be unable to promise:
 *
 * - `streams`: calls with more than one request or reply, and one-way calls that reach a closing server
 * - `one-way`: calls without a reply
 * - `metadata`: metadata and trailers
 * - `error details`: encoded error details that the contract does not declare, and the server's own message
 * - `deadlines`: the server learns how much time a call has
 * - `cancels`: the server learns that the caller has given a call up
 * - `declared errors`: errors with a name and data
 * - `keys`: idempotency keys
 * - `once`: idempotency keys, and which process has answered
 * - `retries`: how many retries a call tree has left, and when to retry
 * - `nested failures`: the server reports that an error is that of a nested call
 * - `criticality`: which calls matter more
 * - `keepalive`: a silent peer is noticed while calls are open
 * - `go-away`: a closing server tells which calls it has not taken
 * - `schemas`: the server reads the requests of a contract that has changed
 * - `size limits`: separate limits for the size of sent and of received messages
 * - `method limits`: a method has a size limit of its own. Otherwise the protocol refuses such a method
 * - `large messages`: messages of more than 64 KB
 * - `connections`: each side notices that the other has gone, even without open calls
 * - `acceptance`: the server reports that it has accepted a stream
 * - `early headers`: the headers of a unary response can be sent before its outcome is known
 * - `cancel messages`: a cancellation is a message that follows its request, not a closed connection
 * - `size marks`: the client can tell a refusal for size from that of a busy server
 * - `server identity`: the client learns which process has its `once` call, and so can send it again
 * - `items before resets`: compressed items that arrive before a reset are still delivered
 * - `room`: a connection takes calls before it is open, and the server says how many bytes of messages it holds
 */
export type Promised =
  | "streams"
  | "one-way"
  | "metadata"
  | "error details"
  | "deadlines"
  | "cancels"
  | "declared errors"
  | "keys"
  | "once"
  | "retries"
  | "nested failures"
  | "criticality"
  | "keepalive"
  | "go-away"
  | "schemas"
  | "size limits"
  | "size marks"
  | "method limits"
  | "large messages"
  | "connections"
  | "acceptance"
  | "early headers"
  | "cancel messages"
  | "server identity"
  | "items before resets"
  | "room";

/** Options for one test of a guarantee. */
export interface GuaranteeTestOptions {
  /** Why the test needs Node over TCP. In other runtimes it is then skipped over TCP. */
  readonly tcpNeedsNode?: string;
  /** Limits the test to the world that has links of limited speed, or to the worlds in which minutes pass at once. */
  readonly only?: "simulated network" | "virtual clock";
  /** What the wire must be able to promise. */
  readonly needs?: readonly Promised[];
}

type Body = (world: World) => Promise<void>;

/** The tests of a guarantee. Each runs in a new world. */
export type Guarantee = (it: {
  (name: string, body: Body): void;
  (name: string, options: GuaranteeTestOptions, body: Body): void;
}) => void;

/** A wire protocol that the guarantees are tried on. */
export interface ProtocolUnderTest {
  readonly transport: MakeTransport;
  /** What it cannot promise. Its documentation names the same. */
  readonly cannot: readonly Promised[];
}

/** The names of the worlds that each value of `only` selects. */
const worldNames = { "simulated network": /^simulated network$/, "virtual clock": /^(?:memory|simulated )/ } as const;

const isNode = !("Bun" in globalThis || "Deno" in globalThis);

/** One test of a guarantee. */
export interface GuaranteeTest extends GuaranteeTestOptions {
  readonly name: string;
  readonly body: Body;
}

/** Lists the tests of a guarantee. */
export function testsOf(guarantee: Guarantee): GuaranteeTest[] {
  const tests: GuaranteeTest[] = [];
  guarantee((name: string, ...rest: readonly [Body] | readonly [GuaranteeTestOptions, Body]) => {
    const [options, body] = rest.length === 1 ? [{}, rest[0]] : rest;
    tests.push({ ...options, name, body });
  });
  return tests;
}

/** Runs a test in a new world, and ends the world. */
export async function runIn(make: MakeWorld, body: Body): Promise<void> {
  const world = make();
  try {
    await body(world);
  } finally {
    await world.end();
  }
}

/** Runs the tests of a guarantee in every world, or in those of `over`. In a sample, the tests take the worlds in turn. */
export function holdsEverywhere(
  guarantee: Guarantee,
  over: Readonly<Record<string, MakeWorld>> = worlds,
  cannot: readonly Promised[] = [],
): void {
  const places = Object.keys(over);
  for (const [place, make] of Object.entries(over)) {
    for (const [turn, { name, body, tcpNeedsNode, only, needs = [] }] of testsOf(guarantee).entries()) {
      const suitable = only === undefined ? places : places.filter((each) => worldNames[only].test(each));
      const placesOfTest = sampleOf(suitable, turn);
      if (!placesOfTest.includes(place)) continue;
      const lacking = needs.find((need) => cannot.includes(need));
      const skip =
        lacking !== undefined
          ? `this wire has no ${lacking}`
          : place === "tcp" && !isNode && tcpNeedsNode !== undefined && tcpNeedsNode;
      test(`${name} [${place}]`, { skip }, () => runIn(make, body));
    }
  }
}

/** Runs the tests of these guarantees over a wire protocol: in memory, on a simulated network, and over TCP, or `only` in some. */
export function holdsOver(
  { transport, cannot }: ProtocolUnderTest,
  guarantees: readonly Guarantee[],
  only?: readonly string[],
): void {
  const over = Object.entries(worldsOf(transport)).filter(([place]) => only?.includes(place) !== false);
  for (const guarantee of guarantees) holdsEverywhere(guarantee, Object.fromEntries(over), cannot);
}
