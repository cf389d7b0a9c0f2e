import assert from "node:assert/strict";
import { test } from "node:test";
import { type BalancerOptions, boundedLoad, type Endpoint, maglev, rendezvous, ringHash } from "@pipit/balancer";
import { endpoints, lettered, take, weighted, without } from "../test/support/fixtures.ts";
import { hash64 } from "../test/support/hash64.ts";
import { Testbed } from "../test/support/testbed.ts";
import { maglevTable } from "./policies/maglev.ts";

// Processes of different releases must send a key to the same endpoint. The expected values in this file are the
// results of commit d9203413, and must never be regenerated from a later source.

const policies = [
  ["ring", ringHash],
  ["ring", boundedLoad],
  ["maglev", maglev],
  ["rendezvous", rendezvous],
] as const;

interface Scenario {
  readonly list: readonly Endpoint[];
  readonly options?: BalancerOptions;
  /** An endpoint that joined 15 s ago, after the others. */
  readonly joined?: string;
  readonly ejected?: string;
  readonly excluded?: string;
  /** The endpoints of "key 0" to "key 47". */
  readonly picks: { readonly ring: string; readonly maglev: string; readonly rendezvous: string };
}

const even = weighted(1, 1, 1, 1, 1);
const zoned = lettered(...["x", "y", "y", "z", "z", "z", "x"].map((zone) => ({ zone })));
const zone = { local: "x", clientShare: 0.8 };

const scenarios: Readonly<Record<string, Scenario>> = {
  "equal weights": {
    list: even,
    picks: {
      ring: "ebbcaeeccddeebddbdccdceaecabeceacedcadededceccac",
      maglev: "edcddebdebecebdaddeecbacdaecbabbdaaaecbecbdacedb",
      rendezvous: "ededaceaaedbdddccaedeedbeebbbbceebeabbbeabebcbdb",
    },
  },
  "large weights": {
    list: weighted(10, 20, 0, 50, 5),
    picks: {
      ring: "ebdbaedbbdddadddbdaddddadbddddebdddbbddddddaddbd",
      maglev: "dddddebddbdddbdbdddddbaddaddbddbddaaddbedbddbddd",
      rendezvous: "edddabbdaddbdddedbdddbdddddbbbdedbbabbbdabebdbdb",
    },
  },
  "small weights": {
    list: weighted(0.01, 0.02, 0.05),
    picks: {
      ring: "aaccccaccbbaccabacccccccbaaacccbcbcccbccbbabccbc",
      maglev: "cccbccbccbccbbcbcbcccbacbcccbbcbccacbcbccbbccccb",
      rendezvous: "cccccccaaccbbccccbcccccbccbbbbcccbcabbbccbcbcbcb",
    },
  },
  "an ejection and an exclusion": {
    list: even,
    ejected: "b",
    excluded: "d",
    picks: {
      ring: "eaccaeecceeeecacaccceceaecaaeceaceecaceaeececcac",
      maglev: "eecaceeeecececaaeeeeccacaaeccaaeaaaaeceecceaceee",
      rendezvous: "eeeaaceaaeeaaacccaeceeaceeeeacceeaeaccceaaeecaca",
    },
  },
  "an excluded endpoint with nearly all of the weight": {
    list: weighted(1, 30_000, 1, 0, 1, 1),
    excluded: "b",
    picks: {
      ring: "eaaaaaaeaeaafaaeaeaafaaaaaeaaaaaafaeeeaeaaeaaeff",
      maglev: "cfccacaaeafcccfecaaaaceceaefafaacaaaeaccaccfeeaa",
      rendezvous: "eeeaaceaaeefafccfaeceeafeffefcceeaeacfceafefcffa",
    },
  },
  "a suspect and a draining endpoint": {
    list: lettered({}, { state: "suspect" }, {}, { state: "draining" }, {}),
    picks: {
      ring: "eaccaeecceeeecacaccceceaecaaeceaceecaceaeececcac",
      maglev: "eecaceeeecececaaeeeeccacaaeccaaeaaaaeceecceaceee",
      rendezvous: "eeeaaceaaeeaaacccaeceeaceeeeacceeaeaccceaaeecaca",
    },
  },
  "a zone without any weight": {
    list: lettered({ zone: "x", weight: 0 }, { zone: "y" }, { zone: "z" }),
    options: { zone },
    picks: {
      ring: "bcccbbcbbbbcbbcbccccccbcbbbbcbbcccbbcbbccbcbbbbb",
      maglev: "bcccbbcbbbbcbbcbccccccbcbbbbcbbcccbbcbbccbcbbbbb",
      rendezvous: "bcccbbcbbbbcbbcbccccccbcbbbbcbbcccbbcbbccbcbbbbb",
    },
  },
  "zones and an ejection": {
    list: zoned,
    options: { zone },
    ejected: "a",
    picks: {
      ring: "gfdfgbeggggecgdgdddddfgegggbecgefebcfggdebebggcg",
      maglev: "gdedgbfggggebgdgddefedgfgggcdbgeddbceggefbdcggcg",
      rendezvous: "gdedgceggggfbgdgfeedeegfgggbfbgeeecbdggefbebggcg",
    },
  },
  "slow start": {
    list: weighted(1, 1, 1),
    options: { slowStart: {} },
    joined: "c",
    picks: {
      ring: "abbcaaacbbbabbabbcccccbabcabbcbaccbbacbababbbaac",
      maglev: "abcbaababbccbbaaabbccbabbaacbabbaaaabcbcabbabbcb",
      rendezvous: "bbcaacaaaacbaababaacbaabaabbbbcaabcabbbcabababcb",
    },
  },
};

function picksOf(policy: (typeof policies)[number][1], scenario: Scenario): string {
  const { list, options, joined, ejected, excluded = "" } = scenario;
  let nowMs = 0;
  const balancer = policy({ now: () => nowMs, ...options });
  balancer.update(list.filter(({ id }) => id !== joined));
  balancer.update(list);
  nowMs = 15_000;
  if (ejected !== undefined) balancer.pool.eject(ejected);
  const pick = (key: number) => take(balancer, 1, { hashKey: `key ${key}`, ...without(excluded) });
  return Array.from({ length: 48 }, (_, key) => pick(key)).join("");
}

for (const [name, scenario] of Object.entries(scenarios)) {
  test(`keys go where release 1.5 sends them, with ${name}`, () => {
    // The values were recorded with the list in order, which must not matter.
    const reversed = { ...scenario, list: scenario.list.toReversed() };
    for (const [kind, policy] of policies) assert.equal(picksOf(policy, reversed), scenario.picks[kind], policy.name);
  });
}

test("every entry of a Maglev table is that of release 1.5", () => {
  const table = maglevTable(["a", "b", "c", "d"], [4, 2, 3, 1]);
  assert.equal(hash64(table.join("")).toString(16), "5d0e137d996600ad");
});

test("maglev passes from an excluded last entry to the first entries of its table", () => {
  for (const list of [weighted(1, 5, 9), weighted(1, 9, 5, 7), weighted(1, 2, 3, 4, 5, 6)]) {
    const bed = new Testbed(maglev, list);
    // A call without a key takes its entry from the second draw.
    const pickAt = (entry: number, excluded = "") => bed.choose([0, entry / 2 ** 32], without(excluded));
    const last = pickAt(65_536);
    assert.equal(pickAt(65_536, last), pickAt(0, last), `${list.length} endpoints`);
  }
});

test("maglev uses no more endpoints than its table has entries", () => {
  const balancer = maglev();
  balancer.update([...endpoints(65_537), { id: "last", address: "last:1" }]);
  assert.deepEqual(take(balancer, 1, { hashKey: "key", exclude: ({ id }) => id !== "last" }), ["-"]);
});

test("a hashing policy picks for a call without a request, and nothing if all endpoints are excluded", () => {
  for (const [, policy] of policies) {
    const { balancer } = new Testbed(policy, weighted(1, 1));
    assert.notEqual(balancer.pick(), undefined, policy.name);
    assert.equal(balancer.pick(without("ab")), undefined, policy.name);
  }
});

test("of endpoints with the same hash key, the first in the list gets the calls", () => {
  for (const policy of [ringHash, rendezvous]) {
    const balancer = policy();
    balancer.update(lettered({ hashKey: "same" }, { hashKey: "same" }));
    assert.deepEqual(take(balancer, 1, { hashKey: "key" }), ["a"], policy.name);
  }
});
