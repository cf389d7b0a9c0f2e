import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { EndpointChannel } from "./endpoint-channel.ts";
import { HeldEndpoints } from "./held-endpoints.ts";
import type { ResolvedEndpoint } from "./route.ts";

test("a change of one instance among 2,000 opens one channel and releases one", () => {
  const list = Array.from({ length: 2_000 }, (_, i) => ({ id: `pod-${1_000 + i}`, address: `host:${i}` }));
  const endpoints = new HeldEndpoints();
  const open = () => ({}) as EndpointChannel;
  endpoints.apply(endpoints.compare(list, open));
  const { added, removed } = endpoints.compare([{ id: "new", address: "new:1" }, ...list.toSpliced(700, 1)], open);
  assert.deepEqual([added.map(({ id }) => id), removed.map(({ id }) => id)], [["new"], ["pod-1700"]]);
});

test("an endpoint that is created anew keeps its channel, and a change of any field arrives", () => {
  const open = () => ({}) as EndpointChannel;
  const names = { id: "a", address: "host:1", zone: "z", tag: "t", serverName: "n", url: "u" };
  const first: Required<ResolvedEndpoint> = { ...names, weight: 1, state: "up", generation: 1, instanceMetadata: {} };
  const endpoints = new HeldEndpoints();
  endpoints.apply(endpoints.compare([first], open));
  assert.deepEqual(endpoints.compare([structuredClone(first)], open).added, []);
  for (const name of Object.keys(first)) {
    const changed = { ...first, [name]: "other" };
    assert.deepEqual(endpoints.compare([changed], open).held, [{ ...changed, channel: {} }]);
  }
});

test("after lists in any order, each endpoint holds one reference to its channel", async () => {
  // Some endpoints share an id, and some an address.
  const all = Array.from({ length: 12 }, (_, i) => ({ id: `pod-${i % 7}`, address: `host:${i % 4}` }));
  const property = fc.property(fc.array(fc.shuffledSubarray(all)), (lists) => {
    const channels = new Map(all.map(({ address }) => [address, { address } as EndpointChannel]));
    const references: string[] = [];
    const endpoints = new HeldEndpoints();
    for (const list of lists) {
      const change = endpoints.compare(
        list,
        ({ address }) => (references.push(address), channels.get(address) as EndpointChannel),
      );
      endpoints.apply(change);
      for (const { channel } of change.removed) references.splice(references.indexOf(channel.address), 1);
      assert.deepEqual(
        change.held.map(({ id, address }) => ({ id, address })),
        list,
      );
      assert.deepEqual(references.toSorted(), list.map(({ address }) => address).sort());
      assert.equal(endpoints.channelCount, new Set(references).size);
      for (const [address, channel] of channels) {
        const ids = list.filter((each) => each.address === address).map(({ id }) => id);
        assert.deepEqual(endpoints.idsOf(channel).toSorted(), ids.sort());
      }
    }
  });
  await fc.assert(property, { seed: 1 });
});
