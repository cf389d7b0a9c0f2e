// Serves a method of each kind, and ends on SIGTERM.
import { createServer, memoryReplyStore, shutdownOnSignals } from "pipit";
import { Kinds } from "./kinds.ts";

const notes: string[] = [];
let runs = 0;
const server = createServer({ replyStore: memoryReplyStore(), reflection: true });
server.handle(Kinds, {
  once: () => ({ text: `run ${++runs}` }),
  refuse(_, context) {
    throw context.error("tooLong", { most: 3 }, { message: "Too long" });
  },
  packed: (texts) => texts,
  large: (data) => data,
  untyped: (value) => value,
  context: (_, { metadata, deadlineMs }) => ({
    tenant: metadata.get("tenant"),
    hasDeadline: Number.isFinite(deadlineMs),
  }),
  *count(to) {
    for (let i = 1; i <= to; i++) yield i;
  },
  async sum(numbers) {
    let total = 0;
    for await (const number of numbers) total += number;
    return total;
  },
  async *chat(messages) {
    for await (const { text } of messages) yield { text: text.toUpperCase() };
  },
  async *feed({ text }) {
    for (let count = 0; count < 4; count++) {
      yield { text: text.repeat(2000) };
      await new Promise((resolve) => setTimeout(resolve, 400));
    }
  },
  note: ({ text }) => void notes.push(text),
  noted: () => notes,
});
const { port } = await server.listen();
shutdownOnSignals(server);
console.log(JSON.stringify(port));
