import { forking, oneway, RpcError, serverStream, service, string, unary } from "pipit";
import { roundRobin } from "pipit/balancer";
import { createTransport } from "pipit/testing";
import { burst, itemsOf, type Observations, type Program, replyOrCode } from "./program.ts";
import { roundTripMs, simulated, simulatedOver, type Simulation } from "./simulation.ts";

const Names = service("compared.Recovery", { get: unary(string, string) });
const Late = service("compared.Late", { get: unary(string, string) });
const Feed = service("compared.SlowFeed", { watch: serverStream(string, string) });
const Log = service("compared.Log", { add: oneway(string) });

async function lateService(simulation: Simulation): Promise<Observations> {
  const server = await simulation.serve("a", Names, { get: () => "ok" });
  server.handle(Feed, {
    async *watch() {
      yield "before";
      await simulation.sleep(60_000);
      yield "after";
    },
  });
  const client = simulation.connect(["a"]);
  const items = itemsOf(client.service(Feed).watch(""));
  const tooEarly = await replyOrCode(client.service(Late).get(""));
  server.handle(Late, { get: () => "ok" });
  const late = replyOrCode(client.service(Late).get(""));
  return {
    "before it is added": tooEarly,
    "other calls in transit": await burst(20, () => client.service(Names).get("")),
    "after it is added": await late,
    "an open stream": await items,
  };
}

async function lateServiceWithoutRetries(simulation: Simulation): Promise<Observations> {
  const server = await simulation.serve("a", Names, { get: () => "ok" });
  const client = simulation.connect(["a"], { retries: false });
  await replyOrCode(client.service(Late).get(""));
  server.handle(Late, { get: () => "ok" });
  const [, others] = await Promise.all([
    replyOrCode(client.service(Late).get("")),
    burst(20, () => client.service(Names).get("")),
  ]);
  return { "other calls in transit": others };
}

/** Only some idle timeouts leave the endpoint without a connection while it counts as stalled. */
async function longFreeze(simulation: Simulation): Promise<Observations> {
  const hosts = ["a", "b"];
  for (const host of hosts) await simulation.serve(host, Names, { get: () => host });
  const names = simulation.connect(hosts, { balancer: roundRobin, connection: { idleTimeoutMs: 7000 } }).service(Names);
  const callAll = (): Promise<string[]> => burst(4, () => names.get(""));
  await callAll();
  simulation.network.host("a").freeze();
  await Promise.all([callAll(), simulation.sleep(60_000)]);
  simulation.network.host("a").thaw();
  await simulation.sleep(120_000);
  return { "servers that answer afterwards": await callAll() };
}

async function shutdownInAuthenticate(simulation: Simulation): Promise<Observations> {
  const authenticate = (): Promise<void> => simulation.sleep(500);
  const server = await simulation.serve("a", Names, { get: () => "ok" }, { authenticate });
  const call = simulation.connect(["a"], { retries: false }).service(Names).get("");
  const handled = call.catch((error: unknown) => RpcError.from(error).handled);
  await simulation.sleep(5 * roundTripMs);
  await server.close();
  return { "whether the call was handled": await handled };
}

async function onewayAtShutdown(simulation: Simulation): Promise<Observations> {
  const logged: string[] = [];
  const server = await simulation.serve("a", Log, { add: (text) => void logged.push(text) });
  const log = simulation.connect(["a"]).service(Log);
  await log.add("first");
  await simulation.sleep(1000);
  await log.add("in transit");
  await server.close({ graceMs: 0 });
  await simulation.sleep(5000);
  return { logged };
}

const forkingInOutage = simulated(async (simulation) => {
  await simulation.serve("a", Names, { get: () => Promise.reject(new RpcError("not_found", "No such name")) });
  const client = simulation.connect(["a", "down"]);
  return { errors: await burst(20, () => forking(client, Names.methods.get, "", { idempotency: "safe" })) };
});

/** Programs in which a second event arrives while the first is half handled. */
export const recoveryPrograms: Readonly<Record<string, Program>> = {
  "a service that is added after listen": { native: simulatedOver(createTransport, lateService) },
  "a late service, without retries": { native: simulatedOver(createTransport, lateServiceWithoutRetries) },
  "a freeze that outlasts idleTimeoutMs": simulated(longFreeze),
  "a shutdown during authenticate": { native: simulatedOver(createTransport, shutdownInAuthenticate) },
  "a one-way call in transit at a shutdown": { native: simulatedOver(createTransport, onewayAtShutdown) },
  "forking while one server is down": forkingInOutage,
};
