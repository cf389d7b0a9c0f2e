import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Pipit from "pipit";
import type { CallOptions, PipitClient, Service } from "pipit";
import { startAppProcess } from "./app-processes.ts";
import type { Releases } from "./releases.ts";
import { type Release, sourceOf } from "./sources.ts";

/** Calls a unary method by a name such as `Store.get`. The contracts are loaded at run time, so messages have no types. */
export type Call = <Reply = unknown>(method: string, request: object, options?: CallOptions) => Promise<Reply>;

/** A process of an app, with a client of the same release. Disposing of it kills the process. */
export interface App extends AsyncDisposable {
  readonly call: Call;
}

type Contracts = Readonly<Record<string, Service>>;

/** Starts a node of the store or the cache. */
export async function startNode(releases: Releases, release: Release, app: string, settings: object): Promise<App> {
  await using stack = new AsyncDisposableStack();
  const defaults = { id: "a", port: 0, seeds: [], key: randomBytes(32).toString("hex") };
  const main = `${app}/src/node/main.ts`;
  const node = stack.use(await startAppProcess(releases, release, main, { ...defaults, ...settings }));
  const client = stack.adopt((await pipitOf(releases, release)).createClient({ target: node.address }), (own) =>
    own.close(),
  );
  return appOf(client, await contractsOf(releases, release, `${app}/src/contracts.ts`), stack.move());
}

/** What a process of the demo continues from. */
interface Predecessor {
  /** The time at which the process's clock starts. */
  readonly killedAtMs: number;
  /** The configuration of the production line. Default: the release's own. */
  readonly plan?: object;
}

/** The configuration of the production line that comes with a release. */
export function planOf(release: Release): object {
  return JSON.parse(readFileSync(join(sourceOf(release), "apps/demo/data/line.json"), "utf8")) as object;
}

/** Starts a process of the demo with its files in `dataDir`. It is found by gossip. */
export async function startDemo(
  releases: Releases,
  release: Release,
  name: string,
  dataDir: string,
  predecessor?: Predecessor,
): Promise<App> {
  await using stack = new AsyncDisposableStack();
  const { createClient, gossipRegistry } = await pipitOf(releases, release);
  const registry = stack.adopt(gossipRegistry({ cluster: "demo", onEvent: () => {} }), (own) => own.destroy());
  const { host, port } = await registry.open();
  const planPath = join(releases.folder(release), "line.json");
  writeFileSync(planPath, JSON.stringify(predecessor?.plan ?? planOf(release)));
  const adminTokenPath = join(releases.folder(release), "admin-token");
  writeFileSync(adminTokenPath, randomBytes(16).toString("hex"));
  const settings = { id: `${name}-1`, kind: name, seeds: [`${host}:${port}`], planPath, dataDir, adminTokenPath };
  stack.use(await startAppProcess(releases, release, `demo/src/${name}/main.ts`, settings, predecessor?.killedAtMs));
  const client = stack.adopt(createClient({ target: { registry } }), (own) => own.close());
  return appOf(client, await contractsOf(releases, release, "demo/src/contracts/index.ts"), stack.move());
}

export function pipitOf(releases: Releases, release: Release): Promise<typeof Pipit> {
  return importFrom(releases, release, "node_modules/pipit/src/index.js") as Promise<typeof Pipit>;
}

/** Imports a module below the folder of a release. */
function importFrom(releases: Releases, release: Release, path: string): Promise<unknown> {
  return import(pathToFileURL(join(releases.folder(release), path)).href);
}

/** @param file relative to `apps` */
async function contractsOf(releases: Releases, release: Release, file: string): Promise<Contracts> {
  const source = sourceOf(release);
  await releases.add(release, [join(source, "apps", file)], dirname(source));
  return (await importFrom(releases, release, join(basename(source), "apps", file.replace(/ts$/u, "js")))) as Contracts;
}

function appOf(client: PipitClient, contracts: Contracts, stack: AsyncDisposableStack): App {
  return {
    call(name, request, options) {
      const [service = "", method = ""] = name.split(".");
      const declared = contracts[service]?.methods[method];
      assert.ok(declared !== undefined, `No method ${name}`);
      return client.call(declared, request as never, { waitForReady: true, timeoutMs: 30_000, ...options }) as never;
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}
