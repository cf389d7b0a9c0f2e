import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { connect } from "node:net";
import { join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { KubernetesApi } from "./api-server.ts";
import { addHost, removeHost } from "../../../registry/peers/machines/own-network.ts";

const podsPath = "/api/v1/namespaces/default/pods";
const nodeName = "node-1";
const probeTimeoutMs = 1_000;

interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: number; readonly scheme: string };
  readonly tcpSocket?: { readonly port: number };
  readonly periodSeconds?: number;
}

interface Container {
  readonly command?: readonly string[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly env?: readonly EnvironmentVariable[];
  readonly readinessProbe?: Probe;
  readonly lifecycle?: { readonly preStop?: { readonly sleep?: { readonly seconds: number } } };
}

interface EnvironmentVariable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly secretKeyRef?: { readonly name: string; readonly key: string };
  };
}

interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
  readonly spec: {
    readonly terminationGracePeriodSeconds: number;
    readonly containers: readonly [Container];
    readonly volumes: readonly { readonly name: string; readonly secret?: { readonly secretName: string } }[];
  };
}

/** Options of {@link startKubelet}. */
export interface KubeletOptions {
  readonly api: KubernetesApi;
  /** The folder that stands for `/app` in each container's image. Each pod gets a copy. */
  readonly image: string;
  /** The image's default command. */
  readonly command: readonly string[];
}

/**
 * Plays node and kubelet: each pod is a process on a host of its own in this network. Asks its readiness probe, and stops it as Kubernetes
 * does: after its preStop delay, by SIGTERM, then SIGKILL when the grace period is over.
 */
export async function startKubelet({ api, image, command }: KubeletOptions): Promise<{ stop(): void }> {
  const stopped = new AbortController();
  const pods = new Map<string, PodProcess>();
  await api.request("POST", "/api/v1/nodes", {
    metadata: { name: nodeName, labels: { "topology.kubernetes.io/zone": "eu-1a" } },
  });
  /** At the end of the tests the API server stops while pods still report to it. */
  const unlessStopped = (error: unknown): void => {
    if (!stopped.signal.aborted) throw error;
  };
  const see = (pod: Pod): void => {
    const { name, deletionTimestamp } = pod.metadata;
    const known = pods.get(name);
    if (deletionTimestamp !== undefined) known?.stop().catch(unlessStopped);
    else if (known === undefined) {
      const started = new PodProcess(api, pod, `10.2.0.${pods.size + 1}`);
      pods.set(name, started);
      started.run(image, command).catch(unlessStopped);
    }
  };
  // Without a resource version, a watch waits for the API server's cache to reach etcd's latest revision. With etcd 3.4, only a change
  // of a pod advances that cache, so the watch would fail unless the first pod came within 3 s.
  void (async () => {
    for await (const { type, object } of api.watch<Pod>(`${podsPath}?watch=1&resourceVersion=0`, stopped.signal)) {
      if (type === "ERROR") throw new Error(`The watch of the pods has failed: ${JSON.stringify(object)}`);
      if (type !== "DELETED") see(object);
    }
  })();
  return {
    stop() {
      stopped.abort();
      for (const pod of pods.values()) pod.kill();
    },
  };
}

class PodProcess {
  readonly #api: KubernetesApi;
  readonly #pod: Pod;
  readonly #path: string;
  readonly #address: string;
  #child: ChildProcess | undefined;
  #isStopping = false;

  constructor(api: KubernetesApi, pod: Pod, address: string) {
    this.#api = api;
    this.#pod = pod;
    this.#path = `${podsPath}/${pod.metadata.name}`;
    this.#address = address;
  }

  async run(image: string, defaultCommand: readonly string[]): Promise<void> {
    const { name } = this.#pod.metadata;
    const [{ command = defaultCommand }] = this.#pod.spec.containers;
    const cwd = `/run/pods/${name}`;
    cpSync(image, cwd, { recursive: true });
    await this.#mountSecrets(cwd);
    const [program, ...args] = [...addHost(name, this.#address), ...command];
    await this.#api.request("POST", `${this.#path}/binding`, {
      metadata: { name },
      target: { kind: "Node", name: nodeName },
    });
    const { NODE_TEST_CONTEXT: _, ...inherited } = process.env; // what a pod prints is no test result
    const env = { ...inherited, HOSTNAME: name, ...(await this.#environment()) };
    this.#child = spawn(program, args, { cwd, env, stdio: ["ignore", "ignore", "inherit"] });
    await this.#probe();
  }

  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    const child = this.#child;
    if (child !== undefined && child.exitCode === null && child.signalCode === null) {
      const exited = new Promise((resolve) => child.once("exit", resolve));
      const { terminationGracePeriodSeconds, containers } = this.#pod.spec;
      const preStopSeconds = containers[0].lifecycle?.preStop?.sleep?.seconds ?? 0;
      await sleep(preStopSeconds * 1_000, undefined, { ref: false });
      child.kill("SIGTERM");
      const graceMs = (terminationGracePeriodSeconds - preStopSeconds) * 1_000;
      await Promise.race([exited, sleep(graceMs, undefined, { ref: false })]);
      child.kill("SIGKILL");
      await exited;
    }
    removeHost(this.#pod.metadata.name);
    await this.#api.request("DELETE", `${this.#path}?gracePeriodSeconds=0`);
  }

  kill(): void {
    this.#isStopping = true;
    this.#child?.kill("SIGKILL");
  }

  async #mountSecrets(app: string): Promise<void> {
    const { volumes, containers } = this.#pod.spec;
    for (const { name, mountPath } of containers[0].volumeMounts) {
      const secret = volumes.find((each) => each.name === name)?.secret;
      if (secret === undefined) continue; // the service account, which all pods here share
      const folder = join(app, relative("/app", mountPath));
      mkdirSync(folder);
      const files = await this.#secret(secret.secretName);
      for (const [file, data] of Object.entries(files)) writeFileSync(join(folder, file), data, "base64");
    }
  }

  async #probe(): Promise<void> {
    const [{ readinessProbe }] = this.#pod.spec.containers;
    let isReady: boolean | undefined;
    while (!this.#isStopping) {
      const answer = readinessProbe === undefined || (await succeeds(this.#address, readinessProbe));
      if (answer !== isReady && !this.#isStopping) await this.#report(answer);
      isReady = answer;
      await sleep((readinessProbe?.periodSeconds ?? 10) * 1_000, undefined, { ref: false });
    }
  }

  async #report(isReady: boolean): Promise<void> {
    const status = isReady ? "True" : "False";
    const lastTransitionTime = new Date().toISOString();
    const conditions = ["Ready", "ContainersReady"].map((type) => ({ type, status, lastTransitionTime }));
    const podIP = this.#address;
    await this.#api.request("PATCH", `${this.#path}/status`, {
      status: { phase: "Running", podIP, podIPs: [{ ip: podIP }], conditions },
    });
  }

  async #environment(): Promise<Record<string, string>> {
    const fields: Readonly<Record<string, string>> = {
      "status.podIP": this.#address,
      "metadata.name": this.#pod.metadata.name,
    };
    const variables: Record<string, string> = {};
    for (const { name, value, valueFrom } of this.#pod.spec.containers[0].env ?? []) {
      const secret = valueFrom?.secretKeyRef;
      const data = secret && (await this.#secret(secret.name))[secret.key];
      variables[name] =
        value ?? fields[valueFrom?.fieldRef?.fieldPath ?? ""] ?? Buffer.from(data ?? "", "base64").toString();
    }
    return variables;
  }

  async #secret(name: string): Promise<Record<string, string>> {
    const path = `/api/v1/namespaces/default/secrets/${name}`;
    return (await this.#api.request<{ data: Record<string, string> }>("GET", path)).data;
  }
}

function succeeds(host: string, { httpGet, tcpSocket }: Probe): Promise<boolean> {
  return new Promise((resolve) => {
    if (tcpSocket !== undefined) {
      const socket = connect({ host, port: tcpSocket.port, timeout: probeTimeoutMs }, () => {
        resolve(true);
        socket.destroy();
      });
      socket.on("timeout", () => socket.destroy(new Error("Timed out"))).on("error", () => resolve(false));
      return;
    }
    if (httpGet?.scheme !== "HTTPS") throw new Error("This kubelet probes only by TCP and HTTPS");
    // A kubelet verifies no certificate.
    const { port, path } = httpGet;
    const asked = request({ host, port, path, timeout: probeTimeoutMs, rejectUnauthorized: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    asked.on("timeout", () => asked.destroy()).on("error", () => resolve(false));
    asked.end();
  });
}
