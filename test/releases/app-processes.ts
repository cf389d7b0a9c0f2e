import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import type { Releases } from "./releases.ts";
import { type Release, sourceOf } from "./sources.ts";

/** A process of an app. */
export interface AppProcess extends AsyncDisposable {
  /** The address that it serves, if it reports one. */
  readonly address: string;
  /** Kills it, so that its last writes are only in SQLite's write-ahead log. */
  kill(): Promise<void>;
}

/**
 * Starts a process of a release's app, as the app's supervisor does.
 *
 * @param main its source file, relative to `apps`
 * @param nowMs the time at which its `Date.now` starts. Default: the real time
 */
export async function startAppProcess(
  releases: Releases,
  release: Release,
  main: string,
  settings: object,
  nowMs?: number,
): Promise<AppProcess> {
  const outfile = join(releases.folder(release), "apps", main.replace(/ts$/u, "js"));
  if (!existsSync(outfile)) await buildApp(release, main, outfile);
  const clock = `data:text/javascript,const { now } = Date, shift = ${nowMs} - now(); Date.now = () => now() + shift;`;
  const flags = nowMs === undefined ? [] : ["--import", clock];
  const child = spawn(process.execPath, [...flags, outfile, JSON.stringify(settings)], {
    stdio: ["ignore", "ignore", "pipe", "ipc"],
  });
  let errors = "";
  child.stderr?.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  const exit = once(child, "exit");
  const kill = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exit;
  };
  const [message] = (await Promise.race([once(child, "message"), exit])) as [{ type?: string; url?: string } | null];
  if (message?.type !== "ready") {
    await kill();
    throw new Error(`${main} of ${release} did not start: ${JSON.stringify(message)}\n${errors}`);
  }
  return { address: message.url ?? "", kill, [Symbol.asyncDispose]: kill };
}

async function buildApp(release: Release, main: string, outfile: string): Promise<void> {
  const apps = join(sourceOf(release), "apps");
  const nodes = join(sourceOf(release), "libs/nodes");
  const { name, exports } = JSON.parse(readFileSync(join(nodes, "package.json"), "utf8")) as {
    readonly name: string;
    readonly exports: Readonly<Record<string, string>>;
  };
  const alias = Object.entries(exports).map(([path, file]) => [name + path.slice(1), join(nodes, file)]);
  await build({
    entryPoints: [join(apps, main)],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    packages: "external",
    alias: Object.fromEntries(alias) as Record<string, string>,
    logLevel: "error",
  });
}
