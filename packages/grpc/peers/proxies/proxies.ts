// Runs nginx, HAProxy and Traefik with the configurations of docs/proxies.md, on loopback.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installDebianPackages } from "../../../../tooling/debian-packages.ts";
import { freePort } from "../../../../tooling/free-port.ts";
import { codeBlock } from "../../../../tooling/manual.ts";
import { run } from "../../../../tooling/run.ts";
import { installedFromConda } from "../../../../tooling/tools.ts";

interface Program {
  /** For each configuration file, a text that only its code block contains. */
  readonly files: Readonly<Record<string, string>>;
  readonly command: readonly [string, ...string[]];
  /** Absent if the proxy watches its files. */
  readonly reloadSignal?: NodeJS.Signals;
}

const haproxyPath = "/usr/sbin/haproxy";
await installDebianPackages({ [haproxyPath]: "haproxy", openssl: "openssl" });
const bin = await installedFromConda("nginx-1.31.1-traefik-3.7.1", ["nginx=1.31.1", "traefik=3.7.1"]);

// Only root may choose the user. The default needs the group `nobody`, which Debian lacks.
const nginxUser = process.getuid?.() === 0 ? "user nobody nogroup;" : "";
const nginxGlobals = `daemon off; pid nginx.pid; error_log stderr; ${nginxUser}`;
const nginx: Program = {
  files: { "nginx.conf": "grpc_read_timeout" },
  command: [join(bin, "../sbin/nginx"), "-p", ".", "-c", "nginx.conf", "-e", "stderr", "-g", nginxGlobals],
  reloadSignal: "SIGHUP",
};
const haproxy: Program = {
  files: { "haproxy.cfg": "frontend grpc" },
  command: [haproxyPath, "-W", "-db", "-f", "haproxy.cfg"],
  reloadSignal: "SIGUSR2",
};
const programs = {
  nginx,
  "HTTP/1.1 load balancer": { ...nginx, files: { "nginx.conf": "upstream api" } },
  HAProxy: haproxy,
  "HTTP/1.1 behind HAProxy": { ...haproxy, files: { "haproxy.cfg": "listen api" } },
  Traefik: {
    files: { "traefik.yml": "entryPoints:", "routes.yml": "routers:" },
    command: [join(bin, "traefik"), "--configFile=traefik.yml"],
  },
} satisfies Record<string, Program>;

export type ProxyName = keyof typeof programs;
/** The proxies that are configured for gRPC. */
export const proxyNames: readonly ProxyName[] = ["nginx", "HAProxy", "Traefik"];

type Edit = (configuration: string) => string;

/** A running reverse proxy. */
export class ReverseProxy implements AsyncDisposable {
  readonly ports: { readonly plain: number; readonly tls: number };
  /** What the proxy has logged. */
  log = "";
  readonly #name: ProxyName;
  readonly #folder: string;
  readonly #process: ChildProcess;

  /**
   * @param backends the ports that replace the page's servers 10.0.0.1, 10.0.0.2 and 10.0.0.3
   * @param edit changes each file of the page's configuration, until a reload
   */
  static async start(name: ProxyName, backends: readonly number[], edit?: Edit): Promise<ReverseProxy> {
    const folder = mkdtempSync(join(tmpdir(), "pipit-proxy-"));
    chmodSync(folder, 0o755); // for nginx's workers, which drop root
    const names = "subjectAltName=DNS:orders.example,DNS:api.example";
    const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key";
    const args = `req -x509 ${key} -out tls.crt -subj /CN=proxy -addext ${names}`.split(" ");
    const { ok, output } = await run("openssl", args, { cwd: folder });
    assert.ok(ok, output);
    const parts = ["tls.crt", "tls.key"].map((file) => readFileSync(join(folder, file)));
    writeFileSync(join(folder, "tls.pem"), Buffer.concat(parts));
    assert.ok((await run("mkdir", ["-p", "var/log/nginx", "var/tmp/nginx"], { cwd: folder })).ok);
    return new ReverseProxy(name, folder, { plain: await freePort(), tls: await freePort() }, backends, edit);
  }

  private constructor(
    name: ProxyName,
    folder: string,
    ports: ReverseProxy["ports"],
    backends: readonly number[],
    edit?: Edit,
  ) {
    this.#name = name;
    this.#folder = folder;
    this.ports = ports;
    this.#configure(backends, edit);
    const [command, ...args] = programs[name].command;
    // An empty environment, so that no proxy variable of this machine applies.
    this.#process = spawn(command, args, { cwd: folder, env: {}, stdio: ["ignore", "pipe", "pipe"] });
    for (const output of [this.#process.stdout, this.#process.stderr]) {
      output?.on("data", (chunk: Buffer) => (this.log += chunk.toString()));
    }
  }

  get certificate(): string {
    return readFileSync(join(this.#folder, "tls.crt"), "utf8");
  }

  /** Starts a reload, with other backends. */
  reload(backends: readonly number[]): void {
    this.#configure(backends);
    const { reloadSignal }: Program = programs[this.#name];
    if (reloadSignal !== undefined) this.#process.kill(reloadSignal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#process.kill("SIGTERM")) await once(this.#process, "exit");
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Writes the page's configuration, changed only in its addresses and folders. */
  #configure(backends: readonly number[], edit: Edit = (text) => text): void {
    const { files }: Program = programs[this.#name];
    for (const [file, text] of Object.entries(files)) {
      const configuration = edit(codeBlock("docs/proxies.md", text))
        .replaceAll(/10\.0\.0\.(\d):50051/g, (_, host: string) => `127.0.0.1:${backends[Number(host) - 1]}`)
        .replaceAll("0.0.0.0:8080", `127.0.0.1:${this.ports.plain}`)
        .replaceAll("0.0.0.0:8443", `127.0.0.1:${this.ports.tls}`)
        .replaceAll(/\/etc\/(?:certs|traefik)/g, this.#folder);
      assert.doesNotMatch(configuration, /\b(?!127\.)\d+\.\d+\.\d+\.\d+/, "Every address must be on loopback");
      // Traefik watches its routes, and would answer 404 if it read the file while it is empty.
      writeFileSync(join(this.#folder, "next"), configuration);
      renameSync(join(this.#folder, "next"), join(this.#folder, file));
    }
  }
}
