/** A process that runs one server at a time, so that its memory holds nothing of the clients. */
import { createHash } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { createServer as createHost } from "node:http";
import { setImmediate } from "node:timers/promises";
import { channel, createServer, type ServerOptions } from "pipit";
import { httpHandler } from "pipit/http";
import { contractsOf, type Protocol, protocols } from "./contract.ts";
import { compressions, measureMemory } from "./meter.ts";

/** What to serve, and how. */
export interface Setup {
  readonly protocol: string;
  readonly compress: boolean;
  readonly options?: ServerOptions;
}

/** Compression saves only a quarter of this text, so that compressed messages fill a socket too. */
const text = createHash("shake256", { outputLength: 400_000 }).digest("base64");
const events = new EventEmitter().setMaxListeners(0);
const counts = { started: 0, produced: 0 };
let isReleased = false;
let isFinished = false;

async function waitForRelease(): Promise<void> {
  counts.started++;
  if (!isReleased) await once(events, "release");
}

function produce(bytes: number): { text: string } {
  counts.produced++;
  return { text: text.slice(0, bytes) };
}

let close = async (): Promise<void> => {};

const commands = {
  async listen({ protocol, compress, options }: Setup, path: string): Promise<void> {
    counts.started = counts.produced = compressions.most = 0;
    isReleased = isFinished = false;
    const { transport, isMounted, lacks } = protocols[protocol] as Protocol;
    const { Files, Feeds } = contractsOf(compress);
    const server = createServer({
      strict: { except: ["authentication"] },
      ...options,
      limits: { keepaliveMs: 600_000, ...options?.limits },
    });
    server.handle(Files, {
      async read({ bytes }) {
        await waitForRelease();
        return produce(bytes);
      },
      write: (request) => ({ bytes: request.text.length }),
    });
    if (!lacks?.includes("streams")) {
      server.handle(Feeds, {
        async *download({ bytes }) {
          await waitForRelease();
          for (let i = 0; i < 1000; i++) if (!isFinished) yield produce(bytes);
        },
        async *watch({ bytes }, { signal }) {
          const inbox = channel<null>({ newest: 1, signal });
          events.on("event", () => void inbox.send(null).catch(() => {})).on("finish", () => inbox.close());
          counts.started++;
          for await (const _ of inbox) yield produce(bytes);
        },
      });
    }
    const host = isMounted ? createHost(httpHandler(server).node).listen(path) : undefined;
    await (host === undefined ? server.listen({ path, transport: transport() }) : once(host, "listening"));
    close = async () => {
      host?.close().closeAllConnections();
      await server.close({ graceMs: 0 });
    };
  },

  /** Lets all handlers begin to send at once, and publishes `eventCount` events. */
  async release(eventCount: number): Promise<void> {
    isReleased = true;
    events.emit("release");
    for (let i = 0; i < eventCount; i++) {
      events.emit("event");
      await commands.settle();
    }
  },

  /** Waits until the handlers have stopped producing, and their messages are compressed. */
  async settle(): Promise<void> {
    for (let quietTurns = 0; quietTurns < 4; quietTurns++) {
      const { produced } = counts;
      await setImmediate();
      if (compressions.running > 0 || counts.produced > produced) quietTurns = 0;
    }
  },

  /** Ends the streams. */
  finish(): void {
    isFinished = true;
    events.emit("finish");
    events.removeAllListeners();
  },

  counts: () => ({ ...counts, mostCompressions: compressions.most }),
  memory: measureMemory,
  close: () => close(),
};

/** What the parent process can ask for. */
export type Commands = typeof commands;

async function answer([name, ...args]: [keyof Commands, ...unknown[]]): Promise<void> {
  process.send?.({ result: await Reflect.apply(commands[name], undefined, args) });
}

process.on("message", (message) => void answer(message as never)).on("disconnect", () => process.exit());
