import { join } from "node:path";
import { freePort } from "../../../../tooling/free-port.ts";
import { certificateFile } from "./certificates.ts";
import { type ServerCommand, ServerProcess } from "./server-process.ts";

/** A running etcd on loopback. */
export interface EtcdServer {
  readonly process: ServerProcess;
  readonly port: number;
  /** Takes connections with TLS, from clients with a certificate. */
  readonly securePort: number;
  /** Calls its API, without TLS. */
  call<T>(path: string, body: object, token?: string): Promise<T>;
}

/** Starts an etcd: a new cluster, or a learner in the cluster of `leader`. */
export async function startEtcd(leader?: EtcdServer): Promise<EtcdServer> {
  const [port, securePort, peerPort] = [await freePort(), await freePort(), await freePort()];
  const url = `http://127.0.0.1:${port}`;
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const call = async <T>(path: string, body: object, token?: string): Promise<T> => {
    const headers = token === undefined ? {} : { authorization: token };
    const response = await fetch(url + path, { method: "POST", body: JSON.stringify(body), headers });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as T;
  };
  type Members = { members: { name?: string; peerURLs: string[] }[] };
  const cluster = await leader?.call<Members>("/v3/cluster/member/add", { peerURLs: [peerUrl], isLearner: true });
  const own = leader === undefined ? "default" : "learner";
  const members = cluster?.members ?? [{ name: own, peerURLs: [peerUrl] }];
  const command: ServerCommand = {
    name: "etcd",
    command: (folder) => {
      const flags = {
        "data-dir": join(folder, "data"),
        "log-level": "error",
        "listen-client-urls": `${url},https://127.0.0.1:${securePort}`,
        "advertise-client-urls": url,
        "listen-peer-urls": peerUrl,
        "initial-advertise-peer-urls": peerUrl,
        name: own,
        "initial-cluster": members.map(({ name = own, peerURLs }) => `${name}=${peerURLs[0]}`).join(),
        "initial-cluster-state": leader === undefined ? "new" : "existing",
        "cert-file": certificateFile("server.pem"),
        "key-file": certificateFile("server.key"),
        "trusted-ca-file": certificateFile("authority.pem"),
        "client-cert-auth": "true",
      };
      return ["etcd", ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)];
    },
    isReady: async () => {
      await call("/v3/kv/range", { key: "AA==", serializable: leader !== undefined });
      return true;
    },
  };
  const process = new ServerProcess(command);
  await process.start();
  return { process, port, securePort, call };
}
