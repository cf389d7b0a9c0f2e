import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { NodeProcess, Nursery } from "@pipit/nodes";
import { freePort } from "../../../../../tooling/free-port.ts";
import { type Database, startDatabase } from "../../../postgres/database.ts";
import { buildPrograms } from "./build.ts";
import type { BackendSettings } from "./programs/backend.ts";
import type { GatewaySettings } from "./programs/gateway.ts";
import type { ViteSettings } from "./programs/vite.ts";

/** The servers of the system. Each keeps its address across restarts. */
export interface Processes {
  readonly database: Database;
  readonly backends: readonly NodeProcess[];
  readonly gateways: readonly NodeProcess[];
  readonly vite: NodeProcess;
  /** Where Vite serves the page. */
  readonly origin: string;
}

/** Starts the servers, which end with the test. */
export async function startProcesses(t: TestContext): Promise<Processes> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-system-"));
  const nursery = new Nursery(folder);
  t.after(() => nursery.close());
  const programs = await buildPrograms(folder);
  const database = await startDatabase();
  t.after(() => database.stop());
  const { host, user, database: databaseName } = database.connection;
  // The backends inherit it.
  process.env["DATABASE_URL"] = `postgres://${user}@/${databaseName}?host=${encodeURIComponent(host)}`;
  const backendPorts = [await freePort(), await freePort()];
  const gatewayPorts = [await freePort(), await freePort()];
  const vitePort = await freePort();

  const backends = backendPorts.map((port, i) => {
    const settings: BackendSettings = { name: `backend-${i + 1}`, port };
    return new NodeProcess(settings.name, () => nursery.start(programs.backend, settings));
  });
  const gateways = gatewayPorts.map((port, i) => {
    const settings: GatewaySettings = { name: `gateway-${i + 1}`, port, backends: backendPorts.map(addressOf) };
    return new NodeProcess(settings.name, () => nursery.start(programs.gateway, settings));
  });
  const viteSettings: ViteSettings = {
    port: vitePort,
    gateways: gatewayPorts.map(addressOf),
    root: join(import.meta.dirname, "programs"),
    cacheDir: join(folder, "vite-cache"),
  };
  const vite = new NodeProcess("Vite", () => nursery.start(programs.vite, viteSettings));

  await Promise.all([...backends, ...gateways, vite].map((node) => node.start()));
  return { database, backends, gateways, vite, origin: `http://${addressOf(vitePort)}` };
}

function addressOf(port: number): string {
  return `127.0.0.1:${port}`;
}
