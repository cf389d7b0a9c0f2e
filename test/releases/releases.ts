import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { root } from "../../tooling/repository.ts";
import { buildPrograms } from "./build.ts";
import { installedIn, type Release } from "./sources.ts";

/**
 * The programs in the folder `programs`, built with the packages of several releases. They import only public entry
 * points, so each is the same program in every release.
 */
export class Releases implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "pipit-releases-"));
  readonly #running: RunningProgram[] = [];

  /** Copies the builds of these releases, and today's, so that a test can add programs to them. */
  constructor(earlier: readonly Release[]) {
    // For third-party libraries. The packages of each release are in a nearer `node_modules`.
    symlinkSync(join(root, "node_modules"), join(this.#folder, "node_modules"));
    for (const release of [...earlier, "today" as const]) {
      for (const build of [release, "programs"] as const) {
        cpSync(installedIn("BUILDS", build), this.folder(release), { recursive: true });
      }
    }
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

  /** The folder of a release. Programs in it find its packages. */
  folder(release: Release): string {
    return join(this.#folder, release);
  }

  /** Adds programs to the folder of a release, as JavaScript. */
  add(release: Release, programs: readonly string[], outbase?: string): Promise<void> {
    return buildPrograms(programs, this.folder(release), outbase);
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
    this.#child = spawn(process.execPath, [file, ...args], { stdio: ["pipe", "pipe", "pipe"] });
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
