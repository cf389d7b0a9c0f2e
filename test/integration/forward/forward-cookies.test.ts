// The cookies of a backend join those of the gateway.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type CallEnd,
  type Context,
  createClient,
  createServer,
  forward,
  RpcError,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

const Shop = service("test.Shop", { add: unary(string, string), watch: serverStream(string, string) });

function add(item: string, { replyMetadata }: Context): string {
  replyMetadata.append("set-cookie", "cart=7").append("set-cookie", "seen=1").set("etag", "backend");
  if (item === "") throw new RpcError("not_found", "No such item");
  return item;
}

test("a backend's cookies are added to the gateway's, and its other headers replace the gateway's", async (t) => {
  const backend = createServer().handle(Shop, { add, watch: (item, context) => [add(item, context)] });
  const toBackend = createClient({ target: `127.0.0.1:${(await backend.listen()).port}` });
  const gateway = createServer().handle(Shop, forward(toBackend, Shop, { replyMetadata: ["set-cookie", "etag"] }));
  gateway.use((request, next) => {
    request.replyMetadata?.set("set-cookie", "session=renewed").set("etag", "gateway");
    return next(request);
  });
  const client = createClient({ target: `127.0.0.1:${(await gateway.listen()).port}` });
  t.after(() => Promise.all([client, gateway, toBackend, backend].map((end) => end.close({ graceMs: 0 }))));
  const seen: unknown[] = [];
  const onEnd = ({ metadata }: CallEnd) => seen.push([metadata?.getAll("set-cookie"), metadata?.get("etag")]);
  const shop = client.service(Shop);
  await shop.add("tea", { onEnd });
  await failure(shop.add("", { onEnd }));
  await collect(shop.watch("tea", { onEnd }));
  const expected = [["session=renewed", "cart=7", "seen=1"], "backend"];
  assert.deepEqual(seen, [expected, expected, expected]);
});
