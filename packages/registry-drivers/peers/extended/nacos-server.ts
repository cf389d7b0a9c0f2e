import { join } from "node:path";
import { freePort, reservePort } from "../../../../tooling/free-port.ts";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";
import type { Clock } from "@pipit/registry";
import { systemClock } from "@pipit/registry/internal";
import { ServerProcess } from "../servers/server-process.ts";

const version = "0.8.8";

/** The administrator of the server. */
export const nacosUser = { user: "admin", password: "correct-horse" };

/** Stretches the registry's timers, whose timeout of 5 s a login to the debug build exceeds on a busy machine. */
export const slowLoginClock: Clock = {
  ...systemClock,
  after: (ms, run) => systemClock.after(ms * 5, run),
};

/** Builds r-nacos, an independent Nacos server, in about 8 CPU minutes. Returns the environment for {@link startNacos}. */
export async function installNacos(): Promise<Record<string, string>> {
  const folder = await installOnce(`rnacos-${version}`, (to) =>
    run("cargo", ["install", "rnacos", "--version", version, "--locked", "--debug", "--root", to], {
      env: { CARGO_PROFILE_DEV_DEBUG: "0" },
    }),
  );
  return { RNACOS: join(folder, "bin/rnacos") };
}

/** A running r-nacos on loopback. Its gRPC port is 1,000 above `port`. */
export interface NacosServer {
  readonly process: ServerProcess;
  readonly port: number;
  /** Calls its HTTP API without a login, and returns the response's text. */
  call(method: string, path: string, parameters: Readonly<Record<string, string>>): Promise<string>;
}

/**
 * Starts r-nacos. With `tokenSeconds`, the lifetime of its access tokens, it requires a login. Most tests do without,
 * because the debug build takes a second to hash a password.
 */
export async function startNacos(tokenSeconds?: number): Promise<NacosServer> {
  const port = await freePortPair();
  const call: NacosServer["call"] = async (method, path, parameters) => {
    const query = new URLSearchParams(parameters).toString();
    const response = await fetch(`http://127.0.0.1:${port}/nacos/v1${path}?${query}`, { method });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.text();
  };
  const process = new ServerProcess({
    name: "rnacos",
    command: () => [globalThis.process.env["RNACOS"] ?? "rnacos"],
    env: {
      RUST_LOG: "warn",
      RNACOS_SDK_HOST: "127.0.0.1",
      RNACOS_HTTP_PORT: String(port),
      RNACOS_HTTP_CONSOLE_PORT: "0",
      RNACOS_DATA_DIR: "data",
      RNACOS_ENABLE_METRICS: "false",
      RNACOS_ENABLE_OPEN_API_AUTH: String(tokenSeconds !== undefined),
      RNACOS_INIT_ADMIN_PASSWORD: nacosUser.password,
      RNACOS_API_LOGIN_TIMEOUT: String(tokenSeconds ?? 0),
      RNACOS_API_LOGIN_ONE_MINUTE_LIMIT: "100000",
      RNACOS_GRPC_DETECTION_TIMEOUT_SECOND: "6",
      // Otherwise it keeps the first metadata of an address forever.
      RNACOS_NAMING_INSTANCE_METADATA_PERSISTENCE_ENABLE: "false",
    },
    async isReady() {
      const login = { username: nacosUser.user, password: nacosUser.password };
      // Both need an elected leader.
      if (tokenSeconds !== undefined) await call("POST", "/auth/users/login", login);
      else await call("POST", "/cs/configs", { dataId: "ready", group: "test", content: "yes" });
      return true;
    },
  });
  await process.start();
  return { process, port, call };
}

/** A free port, with another 1,000 above it. */
async function freePortPair(): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const port = await freePort();
    if (await reservePort(port + 1_000)) return port;
  }
  throw new Error("Found no free pair of ports");
}
