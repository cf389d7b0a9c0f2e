import { setTimeout as sleep } from "node:timers/promises";
import { ChangeSignal } from "@pipit/nodes/change-signal";
import type { Others } from "@pipit/nodes/run";
import { type Client, isRpcError, type Server } from "pipit";
import { type Position, type Row, Sync } from "./contracts.ts";
import { bucketCount, type Table } from "./table.ts";

/** Time between two comparisons with the other nodes, in milliseconds. */
const compareMs = 1000;
/** Most rows that one comparison reads again, which takes some 20 ms. Of a larger table each compares a part. */
const comparedRows = 5000;
/** Pause before a lost stream is opened again, in milliseconds. */
const retryMs = 200;
/** A stream that has no changes looks at its signal this often, in milliseconds. */
const idleMs = 10_000;

/** Answers the other nodes. */
export function serveSync(server: Server, table: Table): void {
  const changed = new ChangeSignal();
  table.onChange = () => changed.changed();
  server.handle(Sync, {
    // #region changes
    async *changes({ from }, { signal }) {
      for (let at = from; !signal.aborted;) {
        const batch = table.changes(at);
        if (batch === undefined) {
          await changed.wait(idleMs, signal);
        } else {
          yield batch;
          at = batch.next;
        }
      }
    },
    // #endregion
    digests: ({ buckets }) => ({ digests: buckets.map((bucket) => table.digest(bucket)) }),
    async *bucket({ bucket }) {
      for (let rows = table.bucket(bucket); rows.length > 0; rows = table.bucket(bucket, rows.at(-1)?.id))
        yield { rows };
    },
  });
}

/** Keeps a table equal to those of the other nodes: by their changes, and by comparing the files' contents. */
export class Replicator {
  /** What was found damaged, and what became of it. */
  readonly repairs: string[] = [];
  readonly #id: string;
  readonly #table: Table;
  readonly #others: Others;
  readonly #ending = new AbortController();
  /** The nodes that gossip knows, with what ends the work for each. */
  readonly #peers = new Map<string, { readonly remote: Client<typeof Sync>; readonly ending: AbortController }>();
  #nextBucket = 0;

  constructor(id: string, table: Table, others: Others) {
    this.#id = id;
    this.#table = table;
    this.#others = others;
  }

  start(): void {
    void this.#findPeers();
    void this.#compareForever();
  }

  stop(): void {
    this.#ending.abort();
    for (const { ending } of this.#peers.values()) ending.abort();
  }

  async #findPeers(): Promise<void> {
    const { signal } = this.#ending;
    for await (const { instances } of this.#others.registry.watch(Sync.name, { signal })) {
      const found = new Map(
        instances
          .filter(({ id }) => id !== this.#id)
          // A node that was started again is another peer with the same id.
          .map(({ id, host, port, generation }) => [`${id} ${generation}`, { id, address: `${host}:${port}` }]),
      );
      for (const [name, { ending }] of this.#peers) {
        if (found.has(name)) continue;
        ending.abort();
        this.#peers.delete(name);
      }
      for (const [name, { id, address }] of found) {
        if (this.#peers.has(name)) continue;
        const client = this.#others.connect(address);
        const ending = new AbortController();
        const remote = client.service(Sync);
        this.#peers.set(name, { remote, ending });
        void this.#follow(id, remote, ending.signal).then(() => client.close({ graceMs: 0 }));
      }
    }
  }

  /** Takes over the changes of a node, from where it stopped the last time. */
  async #follow(peer: string, remote: Client<typeof Sync>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        // #region follow
        const from = this.#table.progress(peer);
        for await (const { rows, next } of remote.changes({ from }, { signal, timeoutMs: Infinity })) {
          this.#merge(rows, peer, next);
        }
        // #endregion
      } catch (error) {
        if (!isRpcError(error)) throw error;
      }
      await sleep(retryMs);
    }
  }

  /** Changes do not reveal external edits to a file. So its rows are read again and compared, all of a small table each second. */
  async #compareForever(): Promise<void> {
    for (;;) {
      await sleep(compareMs);
      if (this.#ending.signal.aborted) return;
      const share = Math.min(1, comparedRows / Math.max(1, this.#table.size));
      const buckets = Array.from({ length: Math.ceil(bucketCount * share) }, () => this.#nextBucket++ % bucketCount);
      const mine = buckets.map((bucket) => this.#table.digest(bucket));
      await Promise.all(
        [...this.#peers].map(async ([name, { remote, ending }]) => {
          try {
            const { digests } = await remote.digests({ buckets }, { signal: ending.signal });
            for (const [i, bucket] of buckets.entries()) {
              if (digests[i] === mine[i]) continue;
              const peer = name.split(" ")[0] as string;
              for await (const { rows } of remote.bucket({ bucket }, { signal: ending.signal }))
                this.#merge(rows, peer);
            }
          } catch (error) {
            // It is dead or partitioned. The next comparison is soon.
            if (!isRpcError(error)) throw error;
          }
        }),
      );
    }
  }

  #merge(rows: readonly Row[], peer: string, next?: Position): void {
    for (const id of this.#table.merge(rows, next && { peer, next })) {
      this.repairs.push(`“${id}” was corrupt on ${this.#id}, and was repaired from ${peer}`);
    }
  }
}
