// A backend's listed header reaches the caller, or `onError` gets its name.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  afterCall,
  type Context,
  createClient,
  createServer,
  forward,
  type Implementation,
  serverStream,
  service,
  string,
  tcp,
  unary,
} from "pipit";
import { http } from "pipit/http";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";

const Mail = service("test.Mail", { read: unary(string, string), list: serverStream(string, string) });

/** Sends the request as the value of `header`. */
function read(value: string, { replyMetadata }: Context, header: string): string {
  replyMetadata.set(header, value);
  return value;
}

interface Forwarders {
  read(value: string, context: Context): Promise<string>;
  list(value: string, context: Context): AsyncIterable<string>;
}

/** Starts a gateway that lists `topic` and `set-cookie`, before a backend that sends `header`. */
async function start(
  t: TestContext,
  header: string,
  own: (forwarders: Forwarders) => Partial<Implementation<typeof Mail>>,
  transport: () => ReturnType<typeof tcp | typeof http> = tcp,
) {
  const backend = createServer().handle(Mail, {
    read: (value, context) => read(value, context, header),
    list: (value, context) => [read(value, context, header)],
  });
  const toBackend = createClient({ target: `127.0.0.1:${(await backend.listen()).port}` });
  const forwarders = forward(toBackend, Mail, { replyMetadata: ["topic", "set-cookie"] });
  const errors: unknown[] = [];
  const gateway = createServer({ onError: (error) => errors.push(error) });
  gateway.handle(Mail, { ...forwarders, ...own(forwarders) });
  const { port } = await gateway.listen({ transport: transport() });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
  t.after(() => Promise.all([client, gateway, toBackend, backend].map((end) => end.close({ graceMs: 0 }))));
  return { mail: client.service(Mail), errors };
}

const cachedFirst = ({ list }: Forwarders) => ({
  async *list(value: string, context: Context) {
    yield "cached";
    yield* list(value, context);
  },
});

const twice = ({ list }: Forwarders) => ({
  async *list(second: string, context: Context) {
    yield* list("a=1", context);
    yield* list(second, context);
  },
});

for (const [name, transport] of Object.entries({ tcp, http })) {
  test(`a listed header after the gateway's own item is reported once [${name}]`, async (t) => {
    const { mail, errors } = await start(t, "topic", cachedFirst, transport);
    const { items, error } = await collect(mail.list("inbox"));
    assert.deepEqual([items, error?.code, errors.length], [["cached", "inbox"], undefined, 1]);
    assert.match(String(errors[0]), /"topic".*replyMetadata/);
  });

  test(`a handler's own header after its first item throws [${name}]`, async (t) => {
    async function* list(value: string, context: Context) {
      yield "first";
      yield read(value, context, "set-cookie");
    }
    const { mail, errors } = await start(t, "topic", () => ({ list }), transport);
    const { items, error } = await collect(mail.list("a=1"));
    assert.deepEqual([items, error?.code], [["first"], "internal"]);
    assert.match(String(errors[0]), /"set-cookie".*already sent/);
  });
}

test("a gateway may yield first if the backend sends no listed header", async (t) => {
  const { mail } = await start(t, "other", cachedFirst);
  assert.deepEqual(await collect(mail.list("inbox")), { items: ["cached", "inbox"], error: undefined });
});

test("a second forwarded stream may repeat a header's name, but a new cookie is reported", async (t) => {
  const [topics, cookies] = [await start(t, "topic", twice), await start(t, "set-cookie", twice)];
  assert.deepEqual(await collect(topics.mail.list("b=2")), { items: ["a=1", "b=2"], error: undefined });
  assert.deepEqual(await collect(cookies.mail.list("a=1")), { items: ["a=1", "a=1"], error: undefined });
  assert.deepEqual([topics.errors, cookies.errors], [[], []]);
  assert.deepEqual(await collect(cookies.mail.list("b=2")), { items: ["a=1", "b=2"], error: undefined });
  assert.match(String(cookies.errors), /"set-cookie"/);
});

test("a listed header after the gateway's sendMetadata does not fail a unary call", async (t) => {
  const { mail, errors } = await start(t, "set-cookie", (forwarders) => ({
    read: (value, context) => (context.sendMetadata(), forwarders.read(value, context)),
  }));
  assert.equal(await mail.read("a=1"), "a=1");
  assert.match(String(errors), /"set-cookie".*already sent/);
});

test("a stream that is forwarded after the call has ended reports no late header", async (t) => {
  const copied = Promise.withResolvers<unknown>();
  const { mail, errors } = await start(t, "topic", ({ list }) => ({
    list(value, context) {
      afterCall(context, () => collect(list(value, context)).then(copied.resolve));
      return ["own"];
    },
  }));
  assert.deepEqual(await collect(mail.list("inbox")), { items: ["own"], error: undefined });
  assert.deepEqual([await copied.promise, errors], [{ items: ["inbox"], error: undefined }, []]);
});
