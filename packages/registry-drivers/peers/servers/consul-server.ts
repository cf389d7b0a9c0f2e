import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../../tooling/free-port.ts";
import { installedFromConda } from "../../../../tooling/tools.ts";
import { certificateFile } from "./certificates.ts";
import { ServerProcess } from "./server-process.ts";

/** The token that may do everything. */
export const managementToken = "management-token";

/** Installs Consul, and returns the environment for {@link startConsul}. */
export async function installConsul(): Promise<Record<string, string>> {
  return { CONSUL: join(await installedFromConda("consul", ["consul=1.7.3"]), "consul") };
}

/** A running Consul agent on loopback, which is also the cluster's only server. */
export interface ConsulServer {
  readonly process: ServerProcess;
  readonly port: number;
  /** Accepts TLS connections from clients with a certificate. */
  readonly securePort: number;
  /** Calls its API with the management token. */
  call<T>(method: "GET" | "PUT" | "DELETE", path: string, body?: object): Promise<T>;
  /** Creates a token with the permissions that the manual lists. */
  createToken(): Promise<{ AccessorID: string; SecretID: string }>;
}

/** Starts Consul with ACLs that deny by default. The agent keeps its registrations across restarts. */
export async function startConsul(): Promise<ConsulServer> {
  const [http, https, server, serf_lan] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const call: ConsulServer["call"] = async (method, path, body) => {
    const request = { method, headers: { "x-consul-token": managementToken }, body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${http}${path}`, request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text === "" ? undefined : JSON.parse(text);
  };
  const process = new ServerProcess({
    name: "consul",
    command(folder) {
      const configuration = {
        node_name: "node",
        data_dir: join(folder, "data"),
        log_level: "error",
        disable_update_check: true,
        bind_addr: "127.0.0.1",
        client_addr: "127.0.0.1",
        ports: { http, https, server, serf_lan, serf_wan: -1, dns: -1, grpc: -1 },
        connect: { enabled: false },
        acl: { enabled: true, default_policy: "deny", tokens: { master: managementToken, agent: managementToken } },
        cert_file: certificateFile("server.pem"),
        key_file: certificateFile("server.key"),
        ca_file: certificateFile("authority.pem"),
        verify_incoming_https: true,
      };
      writeFileSync(join(folder, "consul.json"), JSON.stringify(configuration));
      return [globalThis.process.env["CONSUL"] ?? "consul", "agent", "-dev", "-config-file=consul.json"];
    },
    isReady: async () => (await call<unknown[]>("GET", "/v1/health/service/consul")).length > 0,
  });
  await process.start();
  let policies = 0;
  const createToken: ConsulServer["createToken"] = async () => {
    const Name = `services-${++policies}`;
    const Rules = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }';
    await call("PUT", "/v1/acl/policy", { Name, Rules });
    return call("PUT", "/v1/acl/token", { Policies: [{ Name }] });
  };
  return { process, port: http, securePort: https, call, createToken };
}
