import type { ClientCommand } from "./programs/shop-client.ts";
import type { ServerCommand } from "./programs/shop-server.ts";
import type { Releases, RunningProgram } from "./releases.ts";
import type { Release } from "./sources.ts";

/** One process of `shop-server` and one of `shop-client` for each release. Each runs all protocols. */
export interface Shops extends AsyncDisposable {
  /** Starts a server, and returns its address. */
  serve(release: Release, command: ServerCommand): Promise<string>;
  /** Runs a scenario with a new client, and returns its result. */
  call(release: Release, command: ClientCommand): Promise<unknown>;
}

export function shopsIn(releases: Releases): Shops {
  const running = new Map<string, RunningProgram>();
  const request = async (release: Release, program: string, command: object): Promise<unknown> => {
    const name = `${release}/${program}`;
    const started = running.get(name) ?? (await releases.start(release, program, release));
    running.set(name, started);
    return started.request(command);
  };
  return {
    serve: async (release, command) => String(await request(release, "shop-server", command)),
    call: (release, command) => request(release, "shop-client", command),
    async [Symbol.asyncDispose]() {
      for (const program of running.values()) await program.kill();
    },
  };
}

/** Idempotency keys that an encoding could change. Stored replies have them, so they must not change. */
export const keys: readonly string[] = ["plain-1", "a b/c+d=", "50%25 off, 100%", "commandé", "k".repeat(200)];
