// Runs in its own process: the first client of a process turns on context propagation for good.
import assert from "node:assert/strict";
import { test } from "node:test";
import { contextEnabled } from "@pipit/core/internal";
import { httpHandler } from "@pipit/http";
import { createClient, createServer, serverStream, service, string, unary } from "pipit";

const Feed = service("test.Feed", { read: serverStream(string, string), nested: unary(string, string) });

test("nested calls inherit a stream's deadline if the process creates its first client during the stream", async (t) => {
  const server = createServer({ strict: { except: ["authentication"] } });
  t.after(() => server.close());
  const { host, port } = await server.listen();
  const deadlines: number[] = [];
  server.handle(Feed, {
    async *read(_, { deadlineMs }) {
      deadlines.push(deadlineMs);
      yield `enabled: ${contextEnabled()}`;
      const client = createClient({ target: `${host}:${port}` });
      t.after(() => client.close());
      yield "created";
      yield await client.service(Feed).nested("", { timeoutMs: 36_000_000 });
    },
    nested(_, { deadlineMs }) {
      deadlines.push(deadlineMs);
      return "called";
    },
  });

  // A request of the Connect protocol, since a Pipit client would be the first.
  const request = new Request("http://localhost/test.Feed/read", {
    method: "POST",
    headers: { "content-type": "application/connect+json", "connect-timeout-ms": "600000" },
    body: '\0\0\0\0\x02""',
  });
  const response = await httpHandler(server).fetch(request);

  assert.match(await response.text(), /enabled: false.*created.*called/s);
  const [outer = Number.NaN, nested = Number.NaN] = deadlines;
  assert.ok(nested - outer < 600_000, "the nested call has its own timeout of ten hours");
});
