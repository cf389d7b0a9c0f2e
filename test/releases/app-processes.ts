import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { build } from "esbuild";
import { root } from "../../tooling/repository.ts";
import type { Releases } from "./releases.ts";
import { type EarlierRelease, nodesFolderOf, type Release, sources } from "./sources.ts";

/** A process of an app. */
export interface AppProcess extends AsyncDisposable {
  /** The address that it serves, if it reports one. */
  readonly address: string;
  /** Kills it, so that its last writes are only in SQLite's write-ahead log. */
  kill(): Promise<void>;
}

/** Copies the apps of a release into a temporary folder, where they find today's packages. Returns the folder. */
export function copyApps(release: EarlierRelease): string {
  const outer = mkdtempSync(join(tmpdir(), "pipit-apps-"));
  after(() => rmSync(outer, { recursive: true, force: true }));
  symlinkSync(join(root, "node_modules"), join(outer, "node_modules"));
  const folder = join(outer, release);
  cpSync(join(sources[release], "apps"), join(folder, "apps"), { recursive: true });
  const nodes = nodesFolderOf(release);
  cpSync(join(sources[release], nodes), join(folder, nodes), { recursive: true });
  // The apps' tests import these since 1.6 and 1.9.
  for (const file of ["tooling/sample.ts", "tooling/warnings.ts"])
    if (existsSync(join(sources[release], file))) cpSync(join(sources[release], file), join(folder, file));
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(join(folder, nodes), join(folder, "node_modules/nodes"));
  return folder;
}

/** Whose sources a process runs, and with whose packages. */
export interface AppVersion {
  readonly app: Release;
  readonly packages: Release;
}

/**
 * Starts a process of an app as the app's supervisor does.
 *
 * @param main its source file, relative to `apps`
 */
export async function startAppProcess(
  releases: Releases,
  { app, packages }: AppVersion,
  main: string,
  settings: object,
): Promise<AppProcess> {
  const apps = join(sources[app], "apps");
  const nodes = join(sources[app], nodesFolderOf(app));
  const { exports } = JSON.parse(readFileSync(join(nodes, "package.json"), "utf8")) as {
    readonly exports: Readonly<Record<string, string>>;
  };
  const alias = Object.entries(exports).map(([path, file]) => [`nodes${path.slice(1)}`, join(nodes, file)]);
  const outfile = join(releases.folder(packages), `apps-${app}`, main.replace(/ts$/u, "js"));
  await build({
    entryPoints: [join(apps, main)],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node20",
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
    throw new Error(`${main} of ${app} did not start: ${JSON.stringify(message)}\n${errors}`);
  }
  return { address: message.url ?? "", kill, [Symbol.asyncDispose]: kill };
}
