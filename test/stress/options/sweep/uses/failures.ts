// Clients whose servers fail, are slow, or cannot be reached.
import {
  broadcast,
  createClient,
  createServer,
  failback,
  failsafe,
  forking,
  memoryReplyStore,
  resumeStream,
  RpcError,
  service,
  unary,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { createTransport } from "pipit/testing";
import type { Trial, Use } from "../trial.ts";
import { codeOf, count, empty, Text, Unary } from "./fixtures.ts";

const Flaky = service("t.Flaky", {
  down: unary(Text, Text, { idempotency: "safe" }),
  slow: unary(Text, Text, { idempotency: "safe" }),
  pay: unary(Text, Text, { idempotency: "once" }),
});
const { down, slow } = Flaky.methods;

/** Two servers, which lose the connection of the first `once` call. */
async function cluster(options: object, trial: Trial) {
  const runs = { down: 0, slow: 0, pay: 0 };
  const target: string[] = [];
  while (target.length < 2) {
    const server = trial
      .own(createServer({ replyStore: memoryReplyStore(), ...trial.system, onError: trial.log }))
      .handle(Flaky, {
        down() {
          runs.down++;
          throw new RpcError("unavailable", "down");
        },
        slow(request) {
          runs.slow++;
          return trial.sleep(Number(request.text)).then(() => request);
        },
        pay(request) {
          if (++runs.pay === 1) for (const socket of trial.sockets) socket.destroy();
          return request;
        },
      });
    target.push(`127.0.0.1:${(await server.listen()).port}`);
  }
  return { runs, client: trial.own(createClient({ target, balancer: roundRobin, ...trial.system, ...options })) };
}

export async function failures(options: object, trial: Trial): Promise<void> {
  const { runs, client } = await cluster(options, trial);
  const stub = client.service(Flaky);
  for (const text of ["0", "50", "50", "1000"]) await trial.step("slow", () => stub.slow({ text }));
  trial.observe("pay", await codeOf(stub.pay(empty)));
  await trial.sleep(2000);
  for (let i = 0; i < 3; i++) await codeOf(stub.down(empty));
  trial.observe("runs", runs);
}

function strategy(send: (client: ReturnType<typeof createClient>, options: object) => Promise<unknown>): Use {
  return async (options, trial) => {
    const { runs, client } = await cluster({ retries: false, breaker: false }, trial);
    await trial.step("send", () => codeOf(send(client, options)));
    await trial.sleep(40_000);
    trial.observe("runs", runs);
    await trial.sleep(20_000);
  };
}

export const strategies = {
  broadcast: strategy((client, options) => broadcast(client, down, empty, options)),
  failback: strategy((client, options) => failback(client, down, { onGiveUp() {}, ...options }).call(empty)),
  failsafe: strategy((client, options) => failsafe(client, down, empty, options)),
  forking: strategy((client, options) => forking(client, slow, { text: "50" }, options)),
};

export async function outage(setup: { readonly client?: object; readonly call?: object }, trial: Trial): Promise<void> {
  let attempts = 0;
  async function connect(): Promise<never> {
    attempts++;
    throw new RpcError("unavailable", "refused");
  }
  const transport = createTransport({ name: "down", connect, listen: connect });
  const client = trial.own(createClient({ target: "memory:1", transport, ...trial.system, ...setup.client }));
  await trial.step("call", () => codeOf(client.service(Unary).say(empty, setup.call)));
  await trial.sleep(10_000);
  trial.observe("attempts", attempts);
}

export async function resume(options: object, trial: Trial): Promise<void> {
  let attempts = 0;
  async function* method(): AsyncGenerator<never> {
    attempts++;
    throw new RpcError("unavailable", "down");
  }
  const items = resumeStream(method, () => empty, { ...trial.system, ...options });
  await Promise.race([count(items), trial.sleep(10_000)]);
  trial.observe("attempts", attempts);
}
