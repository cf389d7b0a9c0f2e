import {
  type CallOptions,
  type Client,
  type ClientOptions,
  type Context,
  RpcError,
  type Server,
  service,
  string,
  unary,
} from "pipit";
import { ringHash, roundRobin } from "pipit/balancer";
import { burst, type Program, replyOrCode } from "./program.ts";
import { type Simulation, simulated } from "./simulation.ts";

const errors = { soldOut: string };
const Api = service("compared.Api", {
  read: unary(string, string, { idempotency: "safe", errors }),
  write: unary(string, string, { errors }),
});

type Handler = (request: string, context: Context<typeof errors>) => string | Promise<string>;

function serve(simulation: Simulation, host: string, handler: Handler): Promise<Server> {
  return simulation.serve(host, Api, { read: handler, write: handler });
}

/** Starts a server on each host, and returns a client of all. */
async function tier(
  simulation: Simulation,
  handlers: Readonly<Record<string, Handler>>,
  options?: Omit<ClientOptions, "target">,
): Promise<Client<typeof Api>> {
  for (const [host, handler] of Object.entries(handlers)) await serve(simulation, host, handler);
  return simulation.connect(Object.keys(handlers), options).service(Api);
}

/** Makes 90 calls to three servers, one of which always throws. Returns how many calls that server gets. */
async function callsToFailingServer(
  simulation: Simulation,
  error: (context: Context<typeof errors>) => Error,
  options?: Omit<ClientOptions, "target">,
): Promise<number> {
  let calls = 0;
  const healthy: Handler = () => simulation.sleep(100).then(() => "ok");
  const failing: Handler = (_, context) => {
    calls++;
    throw error(context);
  };
  const api = await tier(simulation, { a: healthy, b: healthy, failing }, options);
  for (let i = 0; i < 90; i++) await replyOrCode(api.write(""));
  return calls;
}

/** Programs about retries, deadlines and the circuit breaker. */
export const resiliencePrograms: Readonly<Record<string, Program>> = {
  "which calls are retried": simulated(async (simulation) => {
    let attempts = 0;
    const leaf = await tier(simulation, {
      leaf(code) {
        attempts++;
        throw new RpcError(code as RpcError["code"], "Failed");
      },
    });
    const withoutRetries = simulation.connect(["leaf"], { retries: false }).service(Api);
    const calls: Record<string, () => Promise<string>> = {
      safe: () => leaf.read("unavailable"),
      unsafe: () => leaf.write("unavailable"),
      "not found": () => leaf.read("not_found"),
      "retries off": () => withoutRetries.read("unavailable"),
    };
    const front = await tier(simulation, { front: (name) => calls[name]?.() ?? "" });
    const observed: Record<string, unknown> = {};
    for (const [name, call] of Object.entries(calls)) {
      attempts = 0;
      observed[name] = [await replyOrCode(call()), attempts];
      attempts = 0;
      observed[`${name}, nested`] = [await replyOrCode(front.write(name)), attempts];
      await simulation.sleep(60_000);
    }
    return observed;
  }),

  "nested calls that fail once": simulated(async (simulation) => {
    const leaf = await tier(simulation, {
      leaf: (_, { attempt }) => (attempt > 1 ? "ok" : Promise.reject(new RpcError("unavailable", "Try again"))),
    });
    const front = await tier(simulation, {
      front: async (count) => (await burst(Number(count), () => leaf.read(""))).join(" and "),
    });
    return { "one call": await front.write("1"), "three calls at once": await front.write("3") };
  }),

  "an outage at the end of a chain": simulated(async (simulation) => {
    let attempts = 0;
    let first = await tier(simulation, {
      leaf() {
        attempts++;
        throw new RpcError("unavailable", "The database is down");
      },
    });
    for (const host of ["d", "c", "b", "a"]) {
      const next = first;
      first = await tier(simulation, { [host]: (request) => next.read(request) });
    }
    return { result: await replyOrCode(first.read("")), "at most eight attempts": attempts <= 8 };
  }),

  "two of three instances with a broken dependency": simulated(async (simulation) => {
    await serve(simulation, "database", () => Promise.reject(new RpcError("unavailable", "The database is down")));
    // The third instance to be asked is the healthy one, so that the result does not depend on the balancer.
    const asked = new Set<string>();
    const instance = (name: string): Handler => {
      const database = simulation.connect(["database"]).service(Api);
      return () => ([...asked.add(name)].indexOf(name) === 2 ? "ok" : database.read(""));
    };
    const api = await tier(simulation, { a: instance("a"), b: instance("b"), c: instance("c") });
    return { result: await replyOrCode(api.read("")) };
  }),

  "a stopped dependency": simulated(async (simulation) => {
    const timeout = { timeoutMs: 5000 };
    const ads = simulation.connect(["ads"]).service(Api);
    let nested: CallOptions = {};
    const front = await tier(simulation, { front: () => ads.read("", nested).catch(() => "no ad") });
    const start = (): Promise<Server> => serve(simulation, "ads", () => "an ad");
    let server = await start();
    const duringOutage = async (outageMs: number, api: Client<typeof Api>): Promise<string> => {
      await ads.read("", { waitForReady: true });
      await simulation.sleep(5000);
      await server.close({ graceMs: 0 });
      await simulation.sleep(500);
      const result = replyOrCode(api.write("", timeout));
      await simulation.sleep(outageMs);
      server = await start();
      return result;
    };
    const implicit = {
      "a top-level call, with a late restart": await duringOutage(4600, ads),
      "a top-level call, without a restart": await duringOutage(6000, ads),
      "a nested call, with a restart": await duringOutage(3000, front),
      "a nested call, without a restart": await duringOutage(6000, front),
    };
    nested = { waitForReady: true };
    return { ...implicit, "a nested call with waitForReady, without a restart": await duringOutage(6000, front) };
  }),

  "a nested call that needs most of the deadline": simulated(async (simulation) => {
    const leaf = await tier(simulation, { leaf: (ms) => simulation.sleep(Number(ms)).then(() => "ok") });
    const front = await tier(simulation, { front: (ms) => leaf.read(ms) });
    const call = (ms: number): Promise<string> => replyOrCode(front.read(String(ms), { timeoutMs: 10_000 }));
    return { "in time": await call(9700), late: await call(10_100) };
  }),

  "a short outage that all servers share": simulated(async (simulation) => {
    let isDown = false;
    const answer =
      (name: string): Handler =>
      () =>
        isDown ? Promise.reject(new Error("The database is down")) : name;
    const api = await tier(simulation, { a: answer("a"), b: answer("b") }, { balancer: roundRobin });
    await burst(20, () => api.read(""));
    isDown = true;
    for (let i = 0; i < 20; i++) await replyOrCode(api.read(""));
    isDown = false;
    await simulation.sleep(11_000);
    return { "servers in use afterwards": (await burst(20, () => api.read(""))).length };
  }),

  "a broken server": simulated(async (simulation) => ({
    calls: await callsToFailingServer(simulation, () => new Error("Broken"), { balancer: roundRobin }),
  })),

  "a broken server, with breaker.failures": simulated(async (simulation) => ({
    calls: await callsToFailingServer(simulation, () => new Error("Broken"), {
      balancer: roundRobin,
      breaker: { failures: 2 },
    }),
  })),

  "a server that throws declared errors": simulated(async (simulation) => ({
    calls: await callsToFailingServer(simulation, ({ error }) => error("soldOut", "tea"), { balancer: roundRobin }),
  })),

  "a server that fails fast with unknown": simulated(async (simulation) => ({
    "gets at most its share": (await callsToFailingServer(simulation, () => new RpcError("unknown", "Broken"))) <= 30,
  })),

  "hash routing": simulated(async (simulation) => {
    const answer =
      (name: string): Handler =>
      (code) =>
        code === "" ? name : Promise.reject(new RpcError(code as RpcError["code"], "Failed"));
    const api = await tier(simulation, { a: answer("a"), b: answer("b"), c: answer("c") }, { balancer: ringHash });
    const owners = async (): Promise<string[]> => {
      const names: string[] = [];
      for (let user = 0; user < 12; user++) names.push(await api.read("", { hashKey: `user-${user}` }));
      return names;
    };
    const observed: Record<string, unknown> = { owners: await owners() };
    for (const code of ["unauthenticated", "permission_denied", "unknown"]) {
      for (let i = 0; i < 12; i++) {
        await replyOrCode(api.read(code, { hashKey: "user-0" }));
      }
      observed[`owners after one user's ${code} errors`] = await owners();
    }
    return observed;
  }),
};
