import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import type { Command, Started } from "../programs/gossip-nodes.ts";
import { Releases, type RunningProgram } from "../releases.ts";
import { peer, type Release } from "../sources.ts";

/* 200 members and 500 watchers gossip on real sockets, with keys. A fifth of each run the peer release. */

const mix = ["today", "today", "today", "today", peer] as const;
/** Each poll waits for all processes, so a slow machine gets more time. */
const maxPolls = 300;

interface Host {
  readonly release: Release;
  readonly program: RunningProgram;
}

class Fleet {
  readonly #hosts: readonly Host[];
  /** The ids of the live members. The first two are the seeds. */
  readonly #members: string[] = [];
  readonly #seeds: string[] = [];
  #lastId = 0;

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts;
  }

  /** Spreads new registries over `hosts`. Today's must have all earlier members in their first list. */
  async join(hosts: readonly Host[], count: number, role: "members" | "watchers"): Promise<void> {
    const member = role === "members";
    const known = [...this.#members];
    const all = Array.from({ length: count }, () => `n${++this.#lastId}`);
    if (member) this.#members.push(...all);
    const missing = hosts.map(async (host, index) => {
      const ids = all.filter((_, i) => i % hosts.length === index);
      const started = (await ask(host, { type: "start", ids, seeds: this.#seeds, member })) as Started[];
      if (known.length < 2) this.#seeds.push(...started.map(({ address }) => address));
      if (host.release !== "today") return [];
      // If a seed is slow, a member may join through another new member, which knows less.
      const viaSeed = started.filter(({ via }) => this.#seeds.some((seed) => seed === via));
      return viaSeed.map(({ firstList }) => known.filter((id) => !firstList.includes(id)).length);
    });
    assert.deepEqual((await Promise.all(missing)).flat().filter(Boolean), [], "instances missing from first lists");
    await this.#agree();
  }

  async end(type: "close" | "destroy", count: number): Promise<void> {
    const ids = this.#members.splice(this.#seeds.length, count);
    await Promise.all(this.#hosts.map((host) => ask(host, { type, ids })));
    await this.#agree();
  }

  /** Waits until every registry lists exactly the instances of the live members. */
  async #agree(): Promise<void> {
    const wanted = this.#members.toSorted().join(" ");
    for (let polls = 0; ; polls++) {
      const views = (await Promise.all(this.#hosts.map((host) => ask(host, { type: "views" })))).flat();
      const wrong = views.find((view) => view !== wanted);
      if (wrong === undefined) return;
      if (polls === maxPolls) assert.equal(wrong, wanted);
      await setTimeout(3_000);
    }
  }
}

test("200 members and 500 watchers join through seeds of both releases, and agree after each change", async () => {
  await using releases = new Releases([peer]);
  const startHost = async (release: Release): Promise<Host> => ({
    release,
    program: await releases.start(release, "gossip-nodes"),
  });
  // Node accepts one connection per turn of its event loop, so each seed gets its own process.
  const seeds = await Promise.all([startHost("today"), startHost(peer)]);
  const servers = await Promise.all(mix.map(startHost));
  const clients = await Promise.all(mix.map(startHost));
  const fleet = new Fleet([...seeds, ...servers, ...clients]);

  for (const seed of seeds) await fleet.join([seed], 1, "members");
  await fleet.join(servers, 198, "members");
  await fleet.join(clients, 500, "watchers");
  await fleet.join(servers, 20, "members");
  await fleet.end("close", 10);
  await fleet.end("destroy", 10);
});

function ask({ program }: Host, command: Command): Promise<unknown> {
  return program.request(command);
}
