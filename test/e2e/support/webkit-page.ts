// The script of the page in WebKit. Each function of `steps` returns what it saw.
import { createClient, failback } from "pipit";
import { webSocket } from "pipit/http/client";
import { chunkBytes, Lab } from "../../integration/browser/contract.ts";
import { lab } from "../../integration/browser/page.ts";

const overFetch = lab.overFetch({ url: "/rpc" });

const steps = {
  async unary() {
    const { error } = await lab.failure(overFetch.echo({ text: "" }));
    const { code } = await lab.failure(overFetch.hang({ text: "late" }, { timeoutMs: 50 }));
    return [await overFetch.echo({ text: "grüß 🐦" }), await overFetch.header({ text: "cookie" }), error, code];
  },

  async openStream() {
    let letters = "";
    for await (const { text } of overFetch.spell({ text: "ab…" })) if ((letters += text).length === 2) break;
    await lab.counted(overFetch, "ab… aborted");
    return letters;
  },

  async download() {
    let bytes = 0;
    for await (const { data } of overFetch.download({ text: "fetched", count: 20 })) bytes += data.length;
    return bytes / chunkBytes;
  },

  uploadFile: () => overFetch.readFile({ file: new File(["a\n🐦"], "Grüße.txt", { type: "text/plain" }) }),

  async uploadStream() {
    const client = lab.overWebSocket("/rpc");
    const file = new File([new Uint8Array(20 * chunkBytes)], "zeros");
    const toChunks = new TransformStream<Uint8Array, { data: Uint8Array }>({
      transform: (data, to) => to.enqueue({ data }),
    });
    const reply = client.upload(file.stream().pipeThrough(toChunks));
    await lab.counted(client, "upload started");
    await client.releaseUpload({ text: "" });
    return reply;
  },

  async dispose() {
    const client = createClient({ target: "/rpc", transport: webSocket() });
    {
      await using scoped = client;
      using _retries = failback(scoped, Lab.methods.counter);
      await scoped.service(Lab).echo({ text: "open" });
    }
    return (await lab.failure(client.service(Lab).echo({ text: "closed" }))).message;
  },
};

Object.assign(globalThis, { steps });
