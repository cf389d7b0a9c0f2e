/** A server with default options, whose replies and stream items are on the heap. Its argument names a protocol. */
import { setImmediate } from "node:timers/promises";
import { createServer } from "pipit";
import { reportToParent } from "../report-to-parent.ts";
import { contractsOf, type Protocol, protocols } from "./contract.ts";

const { Files, Feeds } = contractsOf(false);
const { transport, lacks } = protocols[process.argv[2] as string] as Protocol;
const callCount = Number(process.argv[3]);

const waiting: (() => void)[] = [];
let finish: () => void;
const finished = new Promise<void>((resolve) => (finish = resolve));

/** Returns new text once all calls have started, each in a turn of its own. */
async function produce(bytes: number): Promise<{ text: string }> {
  await new Promise<void>((resolve) => waiting.push(resolve) === callCount && void resumeAll());
  // Node keeps a long string from a buffer outside the heap, and `repeat` shares its parts.
  return { text: JSON.parse(`"${"x".repeat(bytes)}"`) };
}

async function resumeAll(): Promise<void> {
  for (const resume of waiting) await setImmediate(resume());
  finish();
}

const server = createServer({ onError: () => {} }).handle(Files, {
  read: ({ bytes }) => produce(bytes),
  // With a text, it waits until all replies have been produced.
  write: async ({ text }) => ({ bytes: text === "" ? 0 : await finished.then(() => waiting.length) }),
});
if (!lacks?.includes("streams")) {
  server.handle(Feeds, {
    async *download({ bytes }) {
      yield await produce(bytes);
    },
    async *watch() {},
  });
}
reportToParent((await server.listen({ host: "127.0.0.1", transport: transport() })).port);
