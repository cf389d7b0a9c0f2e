import type { RunningNode } from "@pipit/nodes";
import { isRpcError } from "pipit";
import { Cache, type Change, type Entry } from "./contracts.ts";

/** How long a read may take: longer than a node is frozen here, so that its late answer counts too. */
const readMs = 20_000;

/** Reads and writes as users do, and knows which answers are stale: those older than a write that was acknowledged before the read began. */
export class Audit {
  reads = 0;
  stale = 0;
  /** Calls that failed, as a node was dead. */
  failed = 0;
  writes = 0;
  longestWriteMs = 0;
  readonly #acknowledged = new Map<string, number>();

  async put(
    { client }: RunningNode,
    key: string,
    value: string,
  ): Promise<(Change & { readonly ms: number }) | undefined> {
    const startMs = performance.now();
    const change = await this.#call(client.service(Cache).put({ key, value }, { timeoutMs: readMs }));
    if (change === undefined) return undefined;
    const ms = performance.now() - startMs;
    this.#acknowledged.set(key, Math.max(change.version, this.#acknowledged.get(key) ?? 0));
    this.writes += 1;
    this.longestWriteMs = Math.max(this.longestWriteMs, ms);
    return { ...change, ms };
  }

  async get({ client }: RunningNode, key: string): Promise<Entry | undefined> {
    const newest = this.#acknowledged.get(key) ?? 0;
    const entry = await this.#call(client.service(Cache).get({ key }, { timeoutMs: readMs }));
    if (entry === undefined) return undefined;
    this.reads += 1;
    if (entry.version < newest) this.stale += 1;
    return entry;
  }

  async #call<T>(reply: Promise<T>): Promise<T | undefined> {
    try {
      return await reply;
    } catch (error) {
      if (!isRpcError(error)) throw error;
      this.failed += 1;
      return undefined;
    }
  }
}
