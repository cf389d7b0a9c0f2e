import { execFileSync, spawn } from "node:child_process";
import { chownSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";

/** A PostgreSQL server of the tests' own, which listens only at a socket in its folder. */
export interface Database {
  /** The options of `pg` that connect to it. */
  readonly connection: { readonly host: string; readonly user: string; readonly database: string };
  /** Ends it as a crash would, and starts it again after `whileDown`. */
  restart(whileDown?: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

export async function startDatabase(): Promise<Database> {
  const programs = process.env["POSTGRES"];
  if (programs === undefined) throw new Error("Run this test with npm run test:peers -- test/peers/postgres");
  /** PostgreSQL refuses to run as root, as in CI. This user has no rights. */
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
  const folder = mkdtempSync(join(tmpdir(), "pipit-replies-"));
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  const options = { ...user, cwd: folder, stdio: "ignore" } as const;
  const connection = { host: folder, user: "shop", database: "postgres" };
  execFileSync(join(programs, "initdb"), ["-D", "data", "-U", "shop", "-A", "trust", "--no-sync"], options);

  const start = async () => {
    const server = spawn(join(programs, "postgres"), ["-D", "data", "-k", folder, "-h", "", "-F"], options);
    for (let attempt = 1; ; attempt++) {
      const client = new Client(connection);
      try {
        await client.connect();
        await client.end();
        return server;
      } catch (error) {
        if (attempt === 300) throw error;
        await sleep(50);
      }
    }
  };
  let server = await start();
  const quit = async () => {
    const exit = new Promise((resolve) => server.once("exit", resolve));
    server.kill("SIGQUIT");
    await exit;
  };
  return {
    connection,
    async restart(whileDown) {
      await quit();
      try {
        await whileDown?.();
      } finally {
        server = await start();
      }
    },
    async stop() {
      await quit();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
