/* oxlint-disable no-restricted-imports -- the benchmark runs the scenarios of the tests */
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials, type handleUnaryCall, Server, ServerCredentials, status } from "@grpc/grpc-js";
import {
  type Platform,
  pipitError,
  pipitProcess,
  type Process,
} from "../../packages/conformance/test/incidents/platform.ts";

const host = "127.0.0.1";
const path = "/incidents.Tier/Serve";

/** grpc-js neither balances nor retries by default. This is the policy closest to Pipit's. */
const serviceConfig = {
  loadBalancingConfig: [{ round_robin: {} }],
  methodConfig: [
    {
      name: [{ service: "incidents.Tier" }],
      retryPolicy: {
        maxAttempts: 4,
        initialBackoff: "0.025s",
        maxBackoff: "1s",
        backoffMultiplier: 2,
        retryableStatusCodes: ["UNAVAILABLE"],
      },
    },
  ],
};

const realTime: Pick<Platform, "now" | "sleep" | "run"> = {
  now: () => performance.now(),
  sleep: (ms) => sleep(ms),
  run: (promise) => promise,
};

/** The libraries to compare, on loopback sockets. */
export const platforms: Readonly<Record<string, Platform>> = {
  Pipit: { ...realTime, spawn: () => pipitProcess(host), error: pipitError },
  "grpc-js": {
    ...realTime,
    spawn: grpcProcess,
    error: (code) => Object.assign(new Error("Injected"), { code: status[code.toUpperCase() as keyof typeof status] }),
  },
};

/** Pipit with a latency target on the shop's front, where calls fan out. */
export function pipitWithTarget(targetLatencyMs: number): Platform {
  return {
    ...realTime,
    spawn: (name) => pipitProcess(host, {}, {}, name.startsWith("front") ? { targetLatencyMs } : undefined),
    error: pipitError,
  };
}

function grpcProcess(): Process {
  const server = new Server();
  const clients: Client[] = [];
  const encode = (text: string): Buffer => Buffer.from(text);
  return {
    host,
    connect(addresses) {
      const client = new Client(`ipv4:${addresses.join()}`, credentials.createInsecure(), {
        "grpc.service_config": JSON.stringify(serviceConfig),
        "grpc.use_local_subchannel_pool": 1,
        "grpc.enable_http_proxy": 0,
      });
      clients.push(client);
      return (user, { timeoutMs = 10_000 } = {}) =>
        new Promise((resolve, reject) => {
          const options = { deadline: Date.now() + timeoutMs };
          client.makeUnaryRequest(path, encode, String, user, options, (error, reply) =>
            error ? reject(error) : resolve(reply),
          );
        });
    },
    listen(handler, port) {
      const serve: handleUnaryCall<string, string> = ({ request }, reply) =>
        void handler(request).then(
          () => reply(null, request),
          ({ code }: { code: status }) => reply({ code }),
        );
      server.register(path, serve, encode, String, "unary");
      return new Promise((resolve, reject) => {
        server.bindAsync(`${host}:${port}`, ServerCredentials.createInsecure(), (error, bound) =>
          error ? reject(error) : resolve(bound),
        );
      });
    },
    kill() {
      server.forceShutdown();
      for (const client of clients) client.close();
      return Promise.resolve();
    },
  };
}
