import { followParent, notifyParent, stopWhenAsked } from "@pipit/nodes/parent";
import { createServer, gossipRegistry, type PipitClient, type Registry, type ReplyStore, type Server } from "pipit";
import { serveAdmin } from "pipit/server/admin";
import { Process } from "../contracts/index.ts";
import { readAdminToken } from "./admin-token.ts";
import { CallCounter } from "./call-counter.ts";
import { connect } from "./connect.ts";
import { FaultInjector } from "./faults.ts";
import { type ProcessSettings, readSettings } from "./settings.ts";
import { countCalled, countServed } from "./telemetry.ts";

/** How long running calls may take when the process is asked to stop, in milliseconds. */
const graceMs = 3000;

/** What every process gets. */
export interface ProcessContext {
  /** Finds every service of the demo; see also `chartsOf`. */
  readonly client: PipitClient;
  readonly registry: Registry;
  readonly settings: ProcessSettings;
}

/** What is special about a process. */
export interface ProcessDefinition {
  /** The store for replies of `once` calls, if it has such methods. */
  readonly replyStore?: ReplyStore;
  /** Adds its services. */
  serve(server: Server): void;
  /** Called when the server listens. */
  start?(): void;
  /** Called when the process is asked to stop, while its server still answers. */
  stop?(): Promise<void>;
  /** Called at the very end. */
  close?(): void;
}

/**
 * The common part of all processes: joins the cluster, serves, reports readiness to the parent, and stops in order. The process ends on
 * request or on SIGTERM, and at once when its parent has ended, so that no process is left behind.
 */
export async function runProcess(
  setUp: (context: ProcessContext) => ProcessDefinition | Promise<ProcessDefinition>,
): Promise<void> {
  const settings = readSettings();
  const startedMs = performance.now();
  const served = new CallCounter();
  const called = new CallCounter();
  const faults = new FaultInjector();
  const now = (): number => performance.now();

  followParent();
  // #region registry
  const registry = gossipRegistry({ id: settings.id, seeds: settings.seeds, cluster: "demo" });
  // #endregion
  const client = connect(registry, countCalled(called, now, logFailure));
  let loggedMs = Number.NEGATIVE_INFINITY;
  /** Logs at most one failure per second, since a failing canary causes many. */
  function logFailure(error: unknown): void {
    if (now() - loggedMs < 1000) return;
    loggedMs = now();
    console.error(`${settings.id}: ${String(error)}`);
  }
  try {
    const definition = await setUp({ client, registry, settings });
    // #region server
    const server = createServer({
      // once-key: scripts may change a ticket without a key.
      strict: { except: ["once-key"] },
      id: settings.id,
      registry,
      tag: settings.tag,
      replyStore: definition.replyStore,
      // The plant has no users, so all callers share keys such as "ticket for 17".
      callerKey: () => "",
    });
    serveAdmin(server, { token: readAdminToken(settings.adminTokenPath) });
    // #endregion
    // The first is the outermost: a call that a fault refuses is counted as failed, and one that it delays as slow.
    server.use(countServed(served, now)).use(faults.interceptor);
    server.handle(Process, {
      stats: () => ({
        id: settings.id,
        kind: settings.kind,
        pid: process.pid,
        uptimeMs: Math.round(now() - startedMs),
        draining: server.stats().state !== "open",
        fault: faults.fault,
        served: served.read(now()),
        called: called.read(now()),
      }),
      inject({ fault }) {
        faults.fault = fault;
        return {};
      },
    });
    definition.serve(server);

    stopWhenAsked(settings.id, stop);
    // #region shutdown
    async function stop(): Promise<void> {
      await definition.stop?.();
      await server.close({ graceMs });
      await client.close();
      await registry.close();
      definition.close?.();
    }
    // #endregion
    await server.listen();
    definition.start?.();
    notifyParent({ type: "ready" });
  } catch (error) {
    notifyParent({ type: "failed", reason: (error as Error).message });
    process.exit(1);
  }
}
