// Calls that check their own results, and a steady load of them.
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { type Polling, until } from "../../../../tooling/until.ts";
import type { Client, Handler } from "../differential/implementations.ts";
import { type Kind, kinds, type Message, streamsReplies, streamsRequests } from "../differential/workload.ts";

let lastCallId = 0;
/** The ids of the calls that have reached a backend's handler. */
const accepted = new Set<number>();

/** Replies three times to each request. `id` names the backend, and the data is that of the request plus a count. */
export function backend(id: number, onRequest?: () => Promise<void> | undefined): Handler {
  return async function* (requests) {
    let count = 0;
    for await (const { id: callId, data } of requests) {
      accepted.add(callId);
      await onRequest?.();
      for (let i = 0; i < 3; i++) yield { id, data: Buffer.concat([data, Buffer.of(++count)]) };
    }
  };
}

/** Makes one call, checks that no message was lost or repeated, and returns the backend's id. */
export async function checkedCall(client: Client, kind: Kind, bytes = 100, callId = 0): Promise<number> {
  const sent = Array.from({ length: streamsRequests(kind) ? 4 : 1 }, (_, i) => Buffer.alloc(bytes, i));
  function* requests(): Generator<Message> {
    for (const data of sent) yield { id: callId, data };
  }
  const replies: Message[] = [];
  for await (const reply of client.call(kind, requests())) replies.push(reply);
  const all = sent.flatMap((data) => [data, data, data]).map((data, i) => Buffer.concat([data, Buffer.of(i + 1)]));
  const expected = streamsReplies(kind) ? all : all.slice(-1);
  assert.equal(replies.length, expected.length);
  assert.ok(expected.every((data, i) => data.equals(replies[i]?.data as Uint8Array)));
  return replies[0]?.id as number;
}

/** How tests wait for a proxy. Calls fail or time out while it starts. */
export const polling: Polling = {
  timeoutMs: 90_000,
  intervalMs: 20,
  now: () => performance.now(),
  retriesErrors: true,
};

/** Keeps two calls of each kind open on every client. */
export class Load {
  /** The ids of the backends that have replied. */
  readonly backends: Set<number> = new Set();
  calls = 0;
  #isRunning = true;
  readonly #errors = new Map<number, Error>();
  readonly #loops: readonly Promise<void>[];

  constructor(clients: readonly Client[]) {
    this.#loops = clients.flatMap((client) => [...kinds, ...kinds].map((kind) => this.#loop(client, kind)));
  }

  get failures(): Error[] {
    return [...this.#errors.values()];
  }

  /** The failures of the calls that had reached a handler. */
  get acceptedFailures(): Error[] {
    return [...this.#errors].filter(([callId]) => accepted.has(callId)).map(([, error]) => error);
  }

  /** Waits until this many further calls have succeeded. */
  async pass(calls: number): Promise<void> {
    const goal = this.calls + calls;
    await until(() => this.calls >= goal, polling);
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async #loop(client: Client, kind: Kind): Promise<void> {
    while (this.#isRunning) {
      const callId = ++lastCallId;
      try {
        this.backends.add(await checkedCall(client, kind, 100, callId));
        this.calls++;
      } catch (error) {
        this.#errors.set(callId, error as Error);
        await setTimeout(10);
      }
    }
  }
}
