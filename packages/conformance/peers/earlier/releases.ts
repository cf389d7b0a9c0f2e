import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { root } from "../../../../tooling/repository.ts";
import { entriesOf, packagesOf, type Release, sources } from "./sources.ts";

const common = { bundle: true, format: "esm", platform: "node", target: "node20", logLevel: "error" } as const;
/** Node 20 has its WebSocket client behind a flag. */
const webSocketFlags = "WebSocket" in globalThis ? [] : ["--experimental-websocket"];

/**
 * The programs in the folder `programs`, built with the packages of several releases. They import only public entry
 * points, so each is the same program in every release.
 */
export class Releases implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "pipit-releases-"));
  readonly #running: RunningProgram[] = [];

  /** Builds these releases, and today's. */
  static async build(earlier: readonly Release[]): Promise<Releases> {
    const releases = new Releases();
    // For third-party libraries. The packages of each release are in a nearer `node_modules`.
    symlinkSync(join(root, "node_modules"), join(releases.#folder, "node_modules"));
    await Promise.all([...earlier, "today" as const].map((release) => releases.#build(release)));
    return releases;
  }

  /** The file of the command `pipit`. */
  command(release: Release): string {
    return join(this.folder(release), "node_modules/pipit/cli.js");
  }

  /** Starts a program; it must print a line of JSON when it is ready, which `ready` is. */
  async start(release: Release, program: string, ...args: readonly string[]): Promise<RunningProgram> {
    const started = new RunningProgram(join(this.folder(release), `${program}.js`), args);
    this.#running.push(started);
    await started.nextLine();
    return started;
  }

  async #build(release: Release): Promise<void> {
    const from = sources[release];
    const modules = join(this.folder(release), "node_modules");
    const packages = packagesOf(release);
    const entries = packages.flatMap(({ name, folder, entries: files }) =>
      files.map(({ file }) => ({ in: join(from, folder, `${file}.ts`), out: join(name, file) })),
    );
    const command = { in: join(from, "packages/pipit/src/cli.ts"), out: "pipit/cli" };
    await build({
      ...common,
      entryPoints: [...entries, command],
      splitting: true,
      conditions: ["pipit-source"],
      alias: Object.fromEntries([...entriesOf(release)].map(([name, file]) => [name, join(from, `${file}.ts`)])),
      external: ["@opentelemetry/api"],
      outdir: modules,
    });
    for (const { name, entries: files } of packages) {
      const exports = Object.fromEntries(files.map(({ path, file }) => [path, `./${file}.js`]));
      writeFileSync(join(modules, name, "package.json"), JSON.stringify({ name, type: "module", exports }));
    }
    writeFileSync(join(this.folder(release), "package.json"), '{ "type": "module" }');
    const programs = fileURLToPath(new URL("programs/", import.meta.url));
    await this.add(
      release,
      readdirSync(programs).map((name) => join(programs, name)),
    );
  }

  /** The folder of a release. Programs in it find its packages. */
  folder(release: Release): string {
    return join(this.#folder, release);
  }

  /** Adds programs to the folder of a release, as JavaScript. */
  async add(release: Release, programs: readonly string[], outbase?: string): Promise<void> {
    await build({
      ...common,
      entryPoints: [...programs],
      packages: "external",
      outdir: this.folder(release),
      ...(outbase === undefined ? {} : { outbase }),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#running.map((program) => program.kill()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** A process that prints lines of JSON, and is told lines of text. */
export class RunningProgram {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #errors: Buffer[] = [];
  /** The last line that it printed. */
  last: unknown;

  constructor(file: string, args: readonly string[]) {
    this.#child = spawn(process.execPath, [...webSocketFlags, file, ...args], { stdio: ["pipe", "pipe", "pipe"] });
    const { stdout, stderr } = this.#child;
    if (stdout === null || stderr === null) throw new Error("The process has no output");
    stderr.on("data", (chunk: Buffer) => this.#errors.push(chunk));
    this.#lines = createInterface(stdout)[Symbol.asyncIterator]();
  }

  /** The next line that it prints. */
  async nextLine(): Promise<unknown> {
    const { done, value } = await this.#lines.next();
    if (done === true) throw new Error(`The program ended: ${Buffer.concat(this.#errors).toString()}`);
    return (this.last = JSON.parse(value));
  }

  /** Tells it a line, and returns what it prints next. */
  ask(line: string): Promise<unknown> {
    this.#child.stdin?.write(`${line}\n`);
    return this.nextLine();
  }

  /** Sends it a value as a line of JSON, and returns what it prints next. */
  request(command: object): Promise<unknown> {
    return this.ask(JSON.stringify(command));
  }

  /** Ends it as a deployment does, and waits for that. */
  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGTERM");
    await ended;
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await ended;
  }
}
