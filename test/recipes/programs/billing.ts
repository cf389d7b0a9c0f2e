// The whole program around an excerpt in docs/calling-services.md.
import { setTimeout } from "node:timers/promises";
import {
  afterCall,
  createClient,
  createServer,
  memoryReplyStore,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";

const Usage = struct({ user: string, words: u32 });
const Billing = service("example.Billing", {
  record: unary(Usage, struct({}), { idempotency: "once" }),
});
const Chat = service("example.Chat", { answer: serverStream(string, string) });

const billingServer = createServer({ replyStore: memoryReplyStore() }).handle(Billing, {
  record(usage) {
    console.log(usage); // { user: 'Ada', words: 1 }
    return {};
  },
});
const billing = createClient({
  target: `127.0.0.1:${(await billingServer.listen()).port}`,
});

const sessions = new Map([["secret", "Ada"]]);
const server = createServer({
  identify: ({ metadata }) => sessions.get(metadata.text("session") ?? ""),
}).handle(Chat, {
  async *answer(question, context) {
    const { user, signal } = context;
    let words = 0;
    afterCall(context, () => billing.service(Billing).record({ user, words }));
    for (const word of question.split(" ")) {
      await setTimeout(200, undefined, { signal });
      words++;
      yield word;
    }
  },
});

const client = createClient({
  target: `127.0.0.1:${(await server.listen()).port}`,
  defaults: { metadata: { session: "secret" } },
});
for await (const _word of client.service(Chat).answer("one two three")) {
  break; // Stop
}
// `server.close()` waits for the bill, so `billing` closes after it.
for (const end of [client, server, billing, billingServer]) await end.close();
