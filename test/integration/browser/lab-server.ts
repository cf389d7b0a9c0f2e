import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { createServer, type Server, type ServerOptions } from "pipit";
import { chunkBytes, Lab } from "./contract.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

/** Creates a server of {@link Lab}. Its handlers count their events by name. */
export function labServer(options: ServerOptions = {}): { server: Server; counters: Map<string, number> } {
  const counters = new Map<string, number>();
  const count = (name: string): void => void counters.set(name, (counters.get(name) ?? 0) + 1);
  let releaseUpload = (): void => {};
  const server = createServer(mountable(options)).handle(Lab, {
    echo({ text }, context) {
      count(`echo ${text}`);
      if (text === "") throw context.error("empty", { hint: "say something" });
      return { text };
    },
    header: ({ text }, { metadata }) => ({ text: metadata.text(text) ?? "absent" }),
    mirror: (chunk) => chunk,
    async hang({ text }, { signal }) {
      count(`${text} started`);
      if (!signal.aborted) await once(signal, "abort");
      count(`${text} aborted`);
      return { text };
    },
    async *spell({ text }, { signal }) {
      for (const letter of text) {
        // The stream stays open here, so earlier items arrive only if nothing buffers them.
        if (letter === "…") await once(signal, "abort").then(() => count(`${text} aborted`));
        else yield { text: letter };
      }
    },
    async *quiet(request, { replyMetadata, sendMetadata }) {
      // Set after the first heartbeat's timer and for longer, so it fires later.
      await sleep(5500);
      replyMetadata.set("set-cookie", `quiet=${request.text}; Path=/; HttpOnly`);
      sendMetadata({ waited: "yes" });
      // The page reads a heartbeat meanwhile.
      await sleep(5000);
      yield request;
    },
    async *download({ text, count: total }) {
      const data = new Uint8Array(chunkBytes);
      for (let i = 0; i < total; i++) {
        count(text);
        yield { data };
      }
    },
    async upload(chunks) {
      count("upload started");
      await new Promise<void>((resolve) => (releaseUpload = resolve));
      let received = 0;
      for await (const { data } of chunks) received += data.length;
      return { count: received / chunkBytes };
    },
    readFile: async ({ file }) => [file.name, file.type, await file.text()],
    releaseUpload(request) {
      releaseUpload();
      return request;
    },
    async *chat(lines) {
      for await (const { text } of lines) yield { text: text.toUpperCase() };
    },
    note: ({ text }) => count(`note ${text}`),
    counter: ({ text }) => ({ count: counters.get(text) ?? 0 }),
  });
  return { server, counters };
}
