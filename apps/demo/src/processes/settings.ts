import type { ProcessKind } from "../contracts/index.ts";

/** Settings that the supervisor passes to a process, as JSON in its first argument. */
export interface ProcessSettings {
  /** `charts-2`: its name in the cluster and in the registry. */
  readonly id: string;
  readonly kind: ProcessKind;
  /** The routing tag of a canary. */
  readonly tag?: string | undefined;
  /** Gossip addresses of members that run. */
  readonly seeds: readonly string[];
  /** File of the control plan. */
  readonly planPath: string;
  /** Folder of the databases. */
  readonly dataDir: string;
  /** File of the secret for the admin service. */
  readonly adminTokenPath: string;
  /** Seed of the simulated measurements. */
  readonly seed: number;
  /** Simulated measurements per second and characteristic. */
  readonly measurementsPerSecond: number;
}

/** Settings of the gateway, passed in the same way. */
export interface GatewaySettings {
  /** Gossip addresses of members that run. */
  readonly seeds: readonly string[];
  /** File of the secret for the admin service. */
  readonly adminTokenPath: string;
  /** Folder of the files with its counters and its tour. */
  readonly dataDir: string;
  /** TCP port of the page on loopback; 0 chooses a free one. */
  readonly port: number;
}

/** @throws SyntaxError if the process was not started by the supervisor */
export function readSettings(): ProcessSettings {
  return JSON.parse(process.argv[2] ?? "") as ProcessSettings;
}

/** The last part of an id: 2 of `charts-2`. */
export function numberOf(id: string): number {
  return Number(id.slice(id.lastIndexOf("-") + 1));
}
