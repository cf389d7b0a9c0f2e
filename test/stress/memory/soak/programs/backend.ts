import { once } from "node:events";
import { afterCall, createServer, forwardedUser, memoryReplyStore, tcp } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { thrift } from "pipit/thrift";
import { udp } from "pipit/transport-udp";
import * as z from "zod";
import { Adder, Echo, echoProto, Greeter, greeterIdl, Sensor, Shop } from "../contracts.ts";
import { answerCommands, joinCluster, tlsOf } from "../process.ts";

/** With `PLANT_LEAK=1`, each order leaves an array behind, which the soak must find. */
const leaked: unknown[] = [];
const registry = joinCluster();
const gossip = await registry.open();
const aborted = async (signal: AbortSignal) => signal.aborted || once(signal, "abort");

const shop = createServer({
  authenticate: ({ certificate }) => certificate !== undefined && "gateway",
  identify: forwardedUser(z.object({ id: z.string(), roles: z.array(z.string()) }), { from: ["gateway"] }),
  context: () => ({ placedAt: new Date() }),
  replyStore: memoryReplyStore({ ttlMs: 30_000 }),
  registry,
  onError: () => undefined,
}).handle(Shop, {
  find(id, { error, placedAt }) {
    if (id === "") throw error("unknown", { id });
    return { id, placedAt, due: new Temporal.PlainDate(2030, 5, 17), cents: 12n };
  },
  buy(lines, context) {
    afterCall(context, () => process.env["PLANT_LEAK"] && leaked.push(lines.map(({ count }) => count)));
    return lines.length;
  },
  rename: (name) => name,
  copy: (request) => request,
  erase: (id) => id,
  crash: () => Promise.reject(new Error("unexpected")),
  hang: (_, { signal }) => aborted(signal).then(() => ""),
  async *watch(_, { signal }) {
    yield* [1, 2, 3];
    await aborted(signal);
  },
  async *chat(messages) {
    yield* messages;
  },
});
await shop.listen({ transport: tcp({ tls: { ...tlsOf("server"), requestClientCert: true } }) });

const echo = createServer().handle(Echo, {
  say: (message) => message,
  async *chat(messages) {
    yield* messages;
  },
});
const greeter = createServer().handle(Greeter, { greet: ({ name }) => `Hello, ${name}` });
const adder = createServer().handle(Adder, { add: ([a, b]) => a + b });
const sensor = createServer().handle(Sensor, { report: () => undefined, double: (value) => 2 * value });

answerCommands({
  gossip: gossip.port,
  grpc: (await echo.listen({ transport: grpc({ proto: echoProto }) })).port,
  thrift: (await greeter.listen({ transport: thrift({ idl: greeterIdl }) })).port,
  dubbo: (await adder.listen({ transport: dubbo() })).port,
  udp: (await sensor.listen({ transport: udp() })).port,
});
