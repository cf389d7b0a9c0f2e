import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import type { Releases } from "./releases.ts";
import { nodesFolderOf, type Release, sources } from "./sources.ts";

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
 */
export async function startAppProcess(
  releases: Releases,
  release: Release,
  main: string,
  settings: object,
): Promise<AppProcess> {
  const apps = join(sources[release], "apps");
  const nodes = join(sources[release], nodesFolderOf(release));
  const { exports } = JSON.parse(readFileSync(join(nodes, "package.json"), "utf8")) as {
    readonly exports: Readonly<Record<string, string>>;
  };
  const alias = Object.entries(exports).map(([path, file]) => [`nodes${path.slice(1)}`, join(nodes, file)]);
  const outfile = join(releases.folder(release), "apps", main.replace(/ts$/u, "js"));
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
  const child = spawn(process.execPath, [outfile, JSON.stringify(settings)], {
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
