import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import { startEtcd } from "../servers/etcd-server.ts";
import { ServerProcess } from "../servers/server-process.ts";
import { adminToken, authorityOf, createApiServer, KubernetesApi, programs } from "./api-server.ts";
import { mountText, ownAddress, writeServiceAccount } from "../../../registry/peers/machines/own-network.ts";

const port = 6_443;
const run = promisify(execFile);

/** What the nodes of a cluster set up by kubeadm have, except for what leads out of it: addresses may be kept for 30 s. */
const corefile = `.:53 {
  bind ${ownAddress}
  ready 127.0.0.1:8181
  kubernetes cluster.local {
    kubeconfig KUBECONFIG
    ttl 30
  }
}
`;

/** What a kubelet writes for each pod. */
const resolvConf = `search default.svc.cluster.local svc.cluster.local cluster.local
nameserver ${ownAddress}
options ndots:5
`;

/** A cluster of Kubernetes in this process's own network, where this process is a pod too. */
export interface Cluster {
  readonly api: KubernetesApi;
  /** Runs a kubectl command, and returns its output. */
  kubectl(...args: readonly string[]): Promise<string>;
  /** Runs a Bash script in which `kubectl` reaches this cluster. */
  bash(script: string, cwd: string): Promise<void>;
  close(): Promise<void>;
}

/** Starts etcd, the API server, the controllers and CoreDNS. */
export async function startCluster(): Promise<Cluster> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-cluster-"));
  const started: ServerProcess[] = [];
  const close = async (): Promise<void> => {
    for (const server of started.reverse()) await server.close();
    rmSync(folder, { recursive: true });
  };
  const start = async (server: ServerProcess): Promise<void> => {
    started.push(server);
    await server.start();
  };
  try {
    const etcd = await startEtcd();
    started.push(etcd.process);
    await start(createApiServer({ port, etcdPort: etcd.port, folder, advertise: ownAddress }));
    const api = new KubernetesApi(port, folder);
    const kubeconfig = join(folder, "kubeconfig");
    writeFileSync(kubeconfig, kubeconfigFor(folder));
    await Promise.all([start(controllerManager(api, kubeconfig, folder)), start(coreDns(kubeconfig))]);
    await becomePod(api, folder);
    return {
      api,
      kubectl: async (...args) =>
        (await run(join(programs, "kubectl"), [`--kubeconfig=${kubeconfig}`, ...args], { timeout: 240_000 })).stdout,
      async bash(script, cwd) {
        const env = { ...process.env, KUBECONFIG: kubeconfig, PATH: `${programs}:${process.env["PATH"]}` };
        await run("bash", ["-e", "-c", script], { cwd, env, timeout: 240_000 });
      },
      async close() {
        api.close();
        await close();
      },
    };
  } catch (error) {
    await close();
    throw error;
  }
}

function controllerManager(api: KubernetesApi, kubeconfig: string, folder: string): ServerProcess {
  return new ServerProcess({
    name: "kube-controller-manager",
    command: () => [
      join(programs, "kube-controller-manager"),
      `--kubeconfig=${kubeconfig}`,
      "--bind-address=127.0.0.1",
      "--leader-elect=false",
      `--service-account-private-key-file=${join(folder, "accounts.key")}`,
      "--controllers=endpointslice-controller,serviceaccount-controller,deployment-controller,replicaset-controller",
    ],
    // The controllers have begun when there is a default service account.
    isReady: async () => (await api.request("GET", accountPath)) !== undefined,
  });
}

function coreDns(kubeconfig: string): ServerProcess {
  return new ServerProcess({
    name: "coredns",
    command: (folder) => {
      writeFileSync(join(folder, "Corefile"), corefile.replace("KUBECONFIG", kubeconfig));
      return [join(programs, "coredns"), "-conf", "Corefile"];
    },
    isReady: async () => (await fetch("http://127.0.0.1:8181/ready")).ok,
  });
}

/** Gives this process what each pod has: the cluster's DNS, and a service account for the API. */
async function becomePod(api: KubernetesApi, folder: string): Promise<void> {
  mountText("/etc/resolv.conf", resolvConf);
  const { status } = await api.request<{ status: { token: string } }>("POST", `${accountPath}/token`, { spec: {} });
  writeServiceAccount({ token: `${status.token}\n`, "ca.crt": authorityOf(folder), namespace: "default" });
  // The other pods cannot reach this one's loopback.
  createServer((socket) => pipeline(socket, connect(port, "127.0.0.1"), socket, () => {}))
    .listen(port, ownAddress)
    .unref();
  process.env["KUBERNETES_SERVICE_HOST"] = ownAddress;
  process.env["KUBERNETES_SERVICE_PORT"] = String(port);
}

const accountPath = "/api/v1/namespaces/default/serviceaccounts/default";

function kubeconfigFor(folder: string): string {
  const authority = Buffer.from(authorityOf(folder)).toString("base64");
  // JSON is YAML too.
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      { name: "c", cluster: { server: `https://127.0.0.1:${port}`, "certificate-authority-data": authority } },
    ],
    users: [{ name: "u", user: { token: adminToken } }],
    contexts: [{ name: "x", context: { cluster: "c", user: "u" } }],
    "current-context": "x",
  });
}
