import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HttpClient } from "../../src/remote/http-client.ts";
import { systemClock } from "@pipit/registry/internal";
import { ServerProcess } from "../servers/server-process.ts";

/** Where `install.ts` has put the programs of Kubernetes. */
export const programs: string = process.env["KUBERNETES"] ?? "";

/** The token of a user who may do everything. */
export const adminToken = "admin";

/** Options of {@link createApiServer}. */
export interface ApiServerOptions {
  readonly port: number;
  readonly etcdPort: number;
  /** Keeps keys and certificates, which must survive a restart. */
  readonly folder: string;
  /** A further address for its certificate to name. */
  readonly advertise?: string;
}

/** An API server of Kubernetes on loopback, with access rights by RBAC. */
export function createApiServer({ port, etcdPort, folder, advertise = "127.0.0.1" }: ApiServerOptions): ServerProcess {
  const keyFile = join(folder, "accounts.key");
  const tokenFile = join(folder, "tokens.csv");
  if (!existsSync(keyFile)) execFileSync("openssl", ["genrsa", "-out", keyFile, "2048"], { stdio: "ignore" });
  writeFileSync(tokenFile, `${adminToken},admin,1,"system:masters"\n`);
  const flags = {
    "etcd-servers": `http://127.0.0.1:${etcdPort}`,
    "bind-address": "127.0.0.1",
    "advertise-address": advertise,
    "secure-port": port,
    "cert-dir": folder,
    "service-account-issuer": "https://kubernetes.default.svc",
    "service-account-signing-key-file": keyFile,
    "service-account-key-file": keyFile,
    "service-cluster-ip-range": "10.0.0.0/24",
    "token-auth-file": tokenFile,
    "authorization-mode": "RBAC",
  };
  const api = new KubernetesApi(port, folder);
  return new ServerProcess({
    name: "kube-apiserver",
    command: () => [
      join(programs, "kube-apiserver"),
      ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    ],
    isReady: async () => (await api.request("GET", "/readyz")) === "ok",
  });
}

/** The authority of the API server's certificate, which the server has made itself. */
export function authorityOf(folder: string): string {
  return readFileSync(join(folder, "apiserver.crt"), "utf8");
}

/** Speaks to the API server as an administrator. */
export class KubernetesApi {
  readonly #http: HttpClient;

  constructor(port: number, folder: string) {
    this.#http = new HttpClient({
      endpoints: [new URL(`https://127.0.0.1:${port}`)],
      tls: { ca: () => authorityOf(folder) },
      clock: systemClock,
      timeoutMs: 60_000, // the machine may be busy
      check: { method: "GET", path: "/version" },
    });
  }

  /** The answer, parsed if it is JSON. @throws Error with the answer if the server refuses */
  async request<T = unknown>(
    method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE",
    path: string,
    body?: object,
  ): Promise<T> {
    const type = method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json";
    const headers = { authorization: `Bearer ${adminToken}`, "content-type": type };
    const { status, text } = await this.#http.request({ method, path, headers, body: body && JSON.stringify(body) });
    if (status >= 300) throw new Error(`${method} ${path}: ${text}`);
    return (text.startsWith("{") ? JSON.parse(text) : text) as T;
  }

  /** The events of a watch. */
  async *watch<T>(path: string, signal: AbortSignal): AsyncGenerator<{ readonly type: string; readonly object: T }> {
    const request = { method: "GET", path, headers: { authorization: `Bearer ${adminToken}` } } as const;
    for await (const line of this.#http.lines(request, signal)) if (line !== "") yield JSON.parse(line);
  }

  close(): void {
    this.#http.close();
  }
}
