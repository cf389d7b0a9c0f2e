import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { createClient, isRpcError, tcp } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient, webSocket } from "pipit/http/client";
import { thrift } from "pipit/thrift";
import { udp } from "pipit/transport-udp";
import { Adder, Echo, echoProto, Greeter, greeterIdl, Sensor, Shop } from "../contracts.ts";
import { answerCommands, ports } from "../process.ts";

const at = (name: string) => `127.0.0.1:${ports[name]}`;
const routes = [
  { target: at("native"), transport: tcp() },
  { target: at("http"), transport: http() },
  { target: at("http"), transport: http({ httpVersion: "2" }) },
  { target: `ws://${at("http")}`, transport: webSocket() },
];
const lasting = routes.map((route) => createClient(route).service(Shop));
const page = createFetchClient(Shop, { url: `http://${at("mounted")}` });
const echo = createClient({ target: at("grpc"), transport: grpc({ proto: echoProto }) }).service(Echo);
const greeter = createClient({ target: at("thrift"), transport: thrift({ idl: greeterIdl }) }).service(Greeter);
const adder = createClient({ target: at("dubbo"), transport: dubbo() }).service(Adder);
const sensor = createClient({ target: at("udp"), transport: udp() }).service(Sensor);

const lines = Array.from({ length: 40 }, (_, index) => ({ sku: `article number ${index}`, count: index + 1 }));
const file = new File([new Uint8Array(20_000)], "scan.bin");
let calls = 0;

function counted<T>(call: T): T {
  calls++;
  return call;
}

/** One user's calls, which succeed or fail in each ordinary way. No user returns, so a table of users would grow. */
async function visit(shop: Pick<typeof page, Exclude<keyof typeof Shop.methods, "chat">>): Promise<void> {
  const id = crypto.randomUUID();
  const options = { metadata: { authorization: id }, timeoutMs: 20_000 };
  const order = { ...options, idempotencyKey: crypto.randomUUID() };
  const refused = (call: Promise<unknown>, expected: object) => assert.rejects(counted(call), expected);

  assert.equal((await counted(shop.find(id, options))).due.year, 2030);
  assert.deepEqual(await Promise.all([1, 2].map(() => counted(shop.buy(lines, order)))), [40, 40]);
  assert.equal(await counted(shop.rename(id, options)), id);
  assert.equal((await counted(shop.copy({ file }, options))).file.size, file.size);
  await refused(shop.find("", options), { error: "unknown" });
  await refused(shop.rename("", options), { code: "invalid_argument" });
  await refused(shop.find(id), { code: "unauthenticated" });
  await refused(shop.erase(id, options), { code: "permission_denied" });
  await refused(shop.crash(id, options), { code: "internal" });
  await refused(shop.hang(id, { ...options, timeoutMs: 20 }), { code: "deadline_exceeded" });
  const leaving = new AbortController();
  void setTimeout(10).then(() => leaving.abort());
  await refused(shop.hang(id, { ...options, signal: leaving.signal }), { code: "cancelled" });
  for await (const item of counted(shop.watch(id, options))) if (item === 3) break;
}

async function visitWithChat(shop: (typeof lasting)[number]): Promise<void> {
  await visit(shop);
  const replies = counted(shop.chat(["a", "b"], { metadata: { authorization: "ada" } }));
  const items: string[] = [];
  for await (const item of replies) items.push(item);
  assert.deepEqual(items, ["a", "b"]);
}

async function visitOnNewConnection(route: (typeof routes)[number]): Promise<void> {
  await using client = createClient(route);
  await visitWithChat(client.service(Shop));
}

async function callBackend(): Promise<void> {
  for (let count = 0; count < 4; count++) {
    assert.deepEqual(await counted(echo.say({ text: "a" })), { text: "a" });
    for await (const _ of counted(echo.chat([{ text: "a" }, { text: "b" }]))) if (count % 2 === 0) break;
    assert.equal(await counted(greeter.greet({ name: "Ann" })), "Hello, Ann");
    assert.equal(await counted(adder.add([count, 1])), count + 1);
    assert.equal(await counted(sensor.double(count)), 2 * count);
    await counted(sensor.report(count));
  }
}

/** On a busy machine, a server may shed a call. That ends the visit, but not the soak. */
function ignoreOverload(error: unknown): void {
  const actual = error instanceof assert.AssertionError ? error.actual : error;
  if (!isRpcError(actual) || actual.code !== "resource_exhausted" || !actual.message.includes("overloaded"))
    throw error;
}

let rounds = 0;
answerCommands({}, async (forMs, callsPerSecond) => {
  const [startMs, earlierCalls] = [performance.now(), calls];
  while (performance.now() < startMs + forMs) {
    const route = routes[rounds++ % routes.length] as (typeof routes)[number];
    const visits = [...lasting.map(visitWithChat), visitOnNewConnection(route), visit(page), callBackend()];
    await Promise.all(visits.map((each) => each.catch(ignoreOverload)));
    await setTimeout(Math.max(0, startMs + ((calls - earlierCalls) / callsPerSecond) * 1000 - performance.now()));
  }
  return calls;
});
