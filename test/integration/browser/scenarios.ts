// What a full client must do over a WebSocket. The scenarios run in Chromium and in Node, and throw on a wrong result.
import { channel, type Client, type RpcError } from "pipit";
import { chunkBytes, type Lab } from "./contract.ts";

type LabClient = Client<typeof Lab>;

/** The items of a slow reader's stream, 16 MiB, and the most that flow control may let the producer get ahead, 2 MiB. */
const totalChunks = 256;
const maxChunksAhead = 32;

/** The scenarios by name. */
export const scenarios: Readonly<Record<string, (lab: LabClient) => Promise<void>>> = {
  async "all five kinds of call"(lab) {
    expect(await lab.echo({ text: "grüß 🐦" }), { text: "grüß 🐦" });
    const letters = [];
    for await (const { text } of lab.spell({ text: "abc" })) letters.push(text);
    expect(letters, ["a", "b", "c"]);
    await lab.note({ text: "one-way" });
    await counted(lab, "note one-way");
    // Each line is sent only after the answer to the one before.
    const lines = channel<{ text: string }>();
    const answers = lab.chat(lines)[Symbol.asyncIterator]();
    for (const text of ["ping", "pong"]) {
      await lines.send({ text });
      expect((await answers.next()).value, { text: text.toUpperCase() });
    }
    lines.close();
    expect((await answers.next()).done, true);
    // The next scenarios cover client streams.
  },

  async "a slow handler applies backpressure to a client stream"(lab) {
    let produced = 0;
    function* chunks() {
      for (; produced < totalChunks; produced++) yield { data: new Uint8Array(chunkBytes) };
    }
    const reply = lab.upload(chunks());
    await counted(lab, "upload started");
    for (let i = 0; i < 20; i++) await lab.echo({ text: "still served" });
    expect(produced > 0 && produced <= maxChunksAhead ? "bounded" : produced, "bounded");
    await lab.releaseUpload({ text: "" });
    expect(await reply, { count: totalChunks });
  },

  async "a slow reader applies backpressure to a server stream"(lab) {
    let received = 0;
    for await (const { data } of lab.download({ text: "download", count: totalChunks })) {
      if (received === 0) {
        for (let i = 0; i < 20; i++) await lab.echo({ text: "still served" });
        const { count } = await lab.counter({ text: "download" });
        expect(count <= maxChunksAhead ? "bounded" : count, "bounded");
      }
      received += data.length;
    }
    expect(received, totalChunks * chunkBytes);
  },

  async "declared errors arrive typed"(lab) {
    const { error, data } = await failure(lab.echo({ text: "" }));
    expect([error, data], ["empty", { hint: "say something" }]);
  },

  async "a cancel reaches the handler"(lab) {
    const cancel = new AbortController();
    const ended = failure(lab.hang({ text: "cancel" }, { signal: cancel.signal }));
    await counted(lab, "cancel started");
    cancel.abort();
    expect((await ended).code, "cancelled");
    await counted(lab, "cancel aborted");
  },

  async "a deadline ends the call"(lab) {
    expect((await failure(lab.hang({ text: "deadline" }, { timeoutMs: 50 }))).code, "deadline_exceeded");
  },

  async "a message of 3 MB arrives intact in both directions, and one above the limit is refused"(lab) {
    const sent = new Uint8Array(3_000_000).map((_, i) => i % 251);
    const { data } = await lab.mirror({ data: sent });
    expect([data.length, data.every((byte, i) => byte === sent[i])], [sent.length, true]);
    expect((await failure(lab.mirror({ data: new Uint8Array(5_000_000) }))).code, "resource_exhausted");
  },

  async "a burst of 2,000 calls gets its own replies"(lab) {
    const requests = Array.from({ length: 2000 }, (_, i) => ({ text: `call ${i}` }));
    expect(await Promise.all(requests.map((request) => lab.echo(request))), requests);
  },
};

/** A lost connection fails the open call, and the next call reconnects. `cut` destroys the connection at the server. */
export async function reconnects(lab: LabClient, cut: () => unknown): Promise<void> {
  const ended = failure(lab.hang({ text: "cut" }));
  await counted(lab, "cut started");
  await cut();
  const { code, handled } = await ended;
  expect([code, handled], ["unavailable", "maybe"]);
  await counted(lab, "cut aborted");
}

/** Waits until the server has counted an event. */
export async function counted(lab: Pick<LabClient, "counter">, text: string): Promise<void> {
  for (let i = 0; i < 1000; i++) if ((await lab.counter({ text })).count > 0) return;
  throw new Error(`The server never counted "${text}"`);
}

/** Returns the error of a call that must fail. */
export function failure(call: Promise<unknown>): Promise<RpcError> {
  return call.then(
    () => Promise.reject(new Error("Expected the call to fail")),
    (error: RpcError) => error,
  );
}

function expect(actual: unknown, expected: unknown): void {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (got !== wanted) throw new Error(`Expected ${wanted.slice(0, 200)}, got ${got.slice(0, 200)}`);
}
