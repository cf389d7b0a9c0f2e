import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildPrograms } from "@pipit/nodes";
import { gossipRegistry, type GossipRegistry, type PipitClient } from "pipit";
import type { ProcessInfo, ProcessKind } from "../contracts/index.ts";
import { createAdminToken } from "../processes/admin-token.ts";
import { connect } from "../processes/connect.ts";
import { defaultMeasurementsPerSecond } from "../stations/simulated-line.ts";
import { programNames, ProcessSupervisor } from "./process-supervisor.ts";
import { serveSupervisor, supervisorId } from "./serve-supervisor.ts";

/** Options of {@link startSystem}. */
export interface SystemOptions {
  /** File of the control plan. */
  readonly planPath: string;
  /** How many processes of each kind. */
  readonly counts: Readonly<Record<ProcessKind, number>>;
  /** Seed of the simulated measurements. Default 1. */
  readonly seed?: number | undefined;
  /** Simulated measurements per second and characteristic. Default 1, slow enough to watch. */
  readonly measurementsPerSecond?: number | undefined;
  /** Called before each step of the start, with what it does. */
  readonly onStep?: ((step: string) => void) | undefined;
  /** Called when an instance serves. */
  readonly onStarted?: ((instance: ProcessInfo) => void) | undefined;
  /** When it fires, no further processes are started, and the promise rejects. */
  readonly signal?: AbortSignal | undefined;
}

/** The running demo. */
export interface System {
  readonly supervisor: ProcessSupervisor;
  /** Gossip address of this process, which new members can join. */
  readonly seeds: readonly string[];
  /** File of the secret for the instances' admin service. */
  readonly adminTokenPath: string;
  /** Folder of the databases. */
  readonly dataDir: string;
  readonly registry: GossipRegistry;
  readonly client: PipitClient;
  /** Ends all processes in order and removes their databases. */
  close(): Promise<void>;
}

/**
 * Starts the whole demo on loopback, on free ports. This process is the first member of the cluster; all others get its address and find
 * each other from there.
 */
export async function startSystem(options: SystemOptions): Promise<System> {
  const { planPath, seed = 1, measurementsPerSecond = defaultMeasurementsPerSecond, signal, onStep } = options;
  const dataDir = mkdtempSync(join(tmpdir(), "pipit-demo-"));
  const programs = join(dataDir, "programs");
  const registry = gossipRegistry({ id: supervisorId, cluster: "demo" });
  const { host, port } = await registry.open();
  const seeds = [`${host}:${port}`];
  const adminTokenPath = createAdminToken(dataDir);
  const settings = { seeds, planPath, dataDir, adminTokenPath, seed, measurementsPerSecond };
  const supervisor = new ProcessSupervisor(settings, programs);
  const client = connect(registry);
  const server = await serveSupervisor(supervisor, registry);

  async function close(): Promise<void> {
    await client.close();
    await supervisor.close();
    await server.close({ graceMs: 500 });
    await registry.destroy();
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 5 });
  }

  try {
    onStep?.("Compiling the services");
    await buildPrograms({
      sources: fileURLToPath(new URL("../", import.meta.url)),
      names: programNames,
      folder: programs,
    });
    // Processes that make calls by themselves start last, when the services run that they call.
    for (const kinds of [
      ["non-conformance", "charts", "inspection"],
      ["stations", "operators"],
    ] as const) {
      signal?.throwIfAborted();
      const wanted = kinds.filter((kind) => options.counts[kind] > 0);
      if (wanted.length > 0) {
        onStep?.(`Starting ${wanted.map((kind) => `${options.counts[kind]} × ${kind}`).join(", ")}`);
      }
      const starts = kinds.flatMap((kind) => Array.from({ length: options.counts[kind] }, () => supervisor.add(kind)));
      for (const instance of await Promise.all(starts)) options.onStarted?.(instance);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return { supervisor, seeds, adminTokenPath, dataDir, registry, client, close };
}
