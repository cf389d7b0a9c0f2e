import { spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../tooling/until.ts";
import type { Database } from "./databases.ts";
import { polling } from "./deployment.ts";

/** Puts PgBouncer in transaction mode before a PostgreSQL. Only `url` leads through it, at a socket in its own folder. */
export async function behindPgBouncer(database: Database): Promise<Database> {
  const url = new URL(database.url);
  /** Like PostgreSQL, it refuses to run as root. */
  const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
  const folder = mkdtempSync(join(tmpdir(), "pipit-pgbouncer-"));
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  const settings = [
    "[databases]",
    `postgres = host=${url.searchParams.get("host")} user=${url.username}`,
    "[pgbouncer]",
    `unix_socket_dir = ${folder}`,
    "listen_port = 5432",
    "auth_type = any",
    "pool_mode = transaction",
    "default_pool_size = 60",
    // Consecutive transactions of a client then get different server connections.
    "server_round_robin = 1",
    "server_login_retry = 0.1",
  ];
  writeFileSync(join(folder, "pgbouncer.ini"), `${settings.join("\n")}\n`);
  const child = spawn(process.env["PGBOUNCER"] as string, ["pgbouncer.ini"], { ...user, cwd: folder, stdio: "ignore" });
  const exited = once(child, "exit");
  await until(() => existsSync(join(folder, ".s.PGSQL.5432")), polling);
  return {
    ...database,
    url: `postgresql://${url.username}@localhost/postgres?host=${folder}`,
    async stop() {
      child.kill("SIGKILL");
      await exited;
      rmSync(folder, { recursive: true, force: true });
      await database.stop();
    },
  };
}
