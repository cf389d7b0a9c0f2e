import {
  array,
  bytes,
  clientStream,
  type Clock,
  type PipitClient,
  type Server,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";
import type { CallGroup, Reader } from "./scenario.ts";

const Message = struct({ id: u32, data: bytes });
const Rows = struct({ id: u32, rows: array(struct({ id: u32, name: string })) });
const Count = struct({ count: u32 });

const Calls = service("liveness.Calls", {
  unary: unary(Message, Message),
  hold: unary(Message, Count),
  nested: unary(Rows, Count),
  gateway: unary(Message, Count),
});
const Streams = service("liveness.Streams", {
  upload: clientStream(Message, Count),
  download: serverStream(Message, Message),
  feed: serverStream(Message, Count),
});
const Backend = service("liveness.Backend", { count: unary(Rows, Count), wait: unary(struct({ ms: u32 }), Count) });

/** What both ends know of one call. */
export interface SimulatedCall {
  readonly id: number;
  readonly group: CallGroup;
  readonly controller: AbortController;
  /** Resolves when the application stops holding the call back. */
  readonly resumed: ReturnType<typeof deferred<void>>;
  /** `ok`, or the error's code and message. Undefined while the call is open. */
  outcome: string | undefined;
  /** The signal of the handler, while it runs. */
  handlerSignal: AbortSignal | undefined;
}

/** The application of the simulation: handlers and callers that do the work of each call's group. */
export class Traffic {
  readonly calls: readonly SimulatedCall[];
  readonly #pools = new Map<CallGroup, TwoAtATime>();
  readonly #onProgress: () => void;

  constructor(groups: readonly CallGroup[], onProgress: () => void) {
    this.#onProgress = onProgress;
    for (const group of groups) this.#pools.set(group, new TwoAtATime());
    this.calls = groups
      .flatMap((group) => Array.from({ length: group.count }, () => group))
      .map((group, id) => {
        const controller = new AbortController();
        return { id, group, controller, resumed: deferred(), outcome: undefined, handlerSignal: undefined };
      });
  }

  serveBackend(server: Server, clock: Clock): void {
    server.handle(Backend, {
      count: ({ rows }) => ({ count: rows.length }),
      wait: ({ ms }) => sleep(clock, ms).then(() => ({ count: 0 })),
    });
  }

  serve(server: Server, clock: Clock, backend: PipitClient): void {
    server.handle(Calls, {
      unary: ({ id }, { signal }) =>
        this.#handle(id, signal, async ({ group: { work } }) => {
          if (work.kind !== "unary") throw new Error("Wrong method");
          await sleep(clock, work.delayMs);
          return { id, data: new Uint8Array(work.replyBytes) };
        }),
      hold: ({ id, data }, { signal }) =>
        this.#handle(id, signal, async (call) => {
          await resumedOrAborted(call, signal);
          return { count: data.length };
        }),
      nested: (request, { signal }) =>
        this.#handle(request.id, signal, async ({ group: { work } }) => {
          if (work.kind !== "nested") throw new Error("Wrong method");
          await sleep(clock, work.delayMs);
          return backend.service(Backend).count(request, { timeoutMs: Infinity });
        }),
      gateway: ({ id, data }, { signal }) =>
        this.#handle(id, signal, async ({ group: { work } }) => {
          if (work.kind !== "gateway") throw new Error("Wrong method");
          await backend.service(Backend).wait({ ms: work.delayMs }, { timeoutMs: Infinity });
          return { count: data.length };
        }),
    });
    if (!this.calls.some(({ group: { work } }) => "items" in work || work.kind === "feed")) return;
    server.handle(Streams, {
      upload: (items, { metadata, signal }) =>
        this.#handle(Number(metadata.text("call")), signal, async (call) => ({
          count: await this.#read(call, items, clock, signal),
        })),
      download: ({ id }, { signal }) => this.#download(this.#call(id), signal),
      feed: ({ id }, { signal }) => this.#feed(this.#call(id), clock, signal),
    });
  }

  /** Makes the call, and records its outcome. */
  async make(call: SimulatedCall, client: PipitClient, clock: Clock): Promise<void> {
    call.outcome = await this.#invoke(call, client, clock).then(
      ([actual, expected]) => (actual === expected ? "ok" : `wrong result: ${actual} instead of ${expected}`),
      (error: Error & { readonly code?: string }) => `${error.code}: ${error.message}`,
    );
    this.#onProgress();
  }

  /** Makes a call that any working connection carries. */
  async probe(client: PipitClient): Promise<void> {
    await client.service(Backend).count({ id: 0, rows: [] });
  }

  /** Returns the call's result, and the expected result. */
  async #invoke(call: SimulatedCall, client: PipitClient, clock: Clock): Promise<readonly [number, number]> {
    const { id, group, controller } = call;
    const { work } = group;
    // Without a deadline, a call that makes no progress stays open.
    const options = { timeoutMs: Infinity, signal: controller.signal };
    const calls = client.service(Calls);
    switch (work.kind) {
      case "unary":
        return [(await calls.unary(messageOf(id, work.requestBytes), options)).data.length, work.replyBytes];
      case "hold":
      case "gateway":
        return [(await calls[work.kind](messageOf(id, work.requestBytes), options)).count, work.requestBytes];
      case "nested": {
        const rows = Array.from({ length: work.rows }, (_, row) => ({ id: row, name: "some name" }));
        return [(await calls.nested({ id, rows }, options)).count, work.rows];
      }
      case "feed": {
        const items = client.service(Streams).feed(messageOf(id, work.requestBytes), options);
        return [await this.#read(call, items, clock, controller.signal), work.count];
      }
      case "upload": {
        const metadata = { call: String(id) };
        return [(await client.service(Streams).upload(itemsOf(call), { ...options, metadata })).count, work.items];
      }
      case "download": {
        const items = client.service(Streams).download(messageOf(id, 0), options);
        return [await this.#read(call, items, clock, controller.signal), work.items];
      }
    }
  }

  #call(id: number): SimulatedCall {
    return this.calls[id] as SimulatedCall;
  }

  async #handle<T>(id: number, signal: AbortSignal, body: (call: SimulatedCall) => Promise<T>): Promise<T> {
    const call = this.#call(id);
    call.handlerSignal = signal;
    try {
      return await body(call);
    } finally {
      call.handlerSignal = undefined;
      this.#onProgress();
    }
  }

  *#download(call: SimulatedCall, signal: AbortSignal): Generator<{ id: number; data: Uint8Array }> {
    call.handlerSignal = signal;
    try {
      yield* itemsOf(call);
    } finally {
      call.handlerSignal = undefined;
    }
  }

  async *#feed(call: SimulatedCall, clock: Clock, signal: AbortSignal): AsyncGenerator<{ count: number }> {
    const { work } = call.group;
    if (work.kind !== "feed") throw new Error("Wrong method");
    call.handlerSignal = signal;
    try {
      for (let count = 0; count < work.count; count++) yield await sleep(clock, work.delayMs).then(() => ({ count }));
    } finally {
      call.handlerSignal = undefined;
    }
  }

  /** Reads a stream as the call's reader does, and returns the number of items. */
  async #read(call: SimulatedCall, items: AsyncIterable<unknown>, clock: Clock, signal: AbortSignal): Promise<number> {
    const { reader } = call.group.work as { readonly reader?: Reader };
    const iterator = items[Symbol.asyncIterator]();
    // Reading the first item starts a download.
    let count = call.group.work.kind === "download" && (await iterator.next()).done !== true ? 1 : 0;
    if (reader === "paused") await resumedOrAborted(call, signal);
    const readRest = async (): Promise<void> => {
      while ((await iterator.next()).done !== true) {
        count++;
        this.#onProgress();
        if (reader === "slow") await sleep(clock, 200);
      }
    };
    await (reader === "limited" ? this.#pools.get(call.group)?.run(readRest) : readRest());
    return count;
  }
}

class TwoAtATime {
  #free = 2;
  readonly #waiting: (() => void)[] = [];

  async run(task: () => Promise<void>): Promise<void> {
    if (this.#free-- <= 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      await task();
    } finally {
      this.#free++;
      this.#waiting.shift()?.();
    }
  }
}

function messageOf(id: number, size: number): { id: number; data: Uint8Array } {
  return { id, data: new Uint8Array(size) };
}

function* itemsOf({ id, group: { work } }: SimulatedCall): Generator<{ id: number; data: Uint8Array }> {
  if (!("items" in work)) return;
  const item = messageOf(id, work.itemBytes);
  for (let count = 0; count < work.items; count++) yield item;
}

function resumedOrAborted({ resumed }: SimulatedCall, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return Promise.race([
    resumed.promise,
    new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve())),
  ]);
}

export function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => clock.after(ms, resolve));
}
