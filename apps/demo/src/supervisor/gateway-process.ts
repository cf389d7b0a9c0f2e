import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { askToStop, ready } from "@pipit/nodes";
import type { GatewaySettings } from "../processes/settings.ts";
import type { System } from "./start-system.ts";

/** How long the gateway may take to end when it is asked to, in milliseconds. */
const stopMs = 3000;

/** The process that serves the page. */
export interface GatewayProcess {
  /** Address of the page. Stays the same after a restart. */
  readonly url: string;
  readonly pid: number | undefined;
  /** Rejects if the process has ended and cannot be started again. */
  readonly lost: Promise<never>;
  close(): Promise<void>;
}

/**
 * Starts the gateway of a system, with its page at `port` on loopback; 0 chooses a free one. If it ends without being asked to, starts it again at the same address, where open pages reconnect by themselves.
 *
 * @throws Error that says why it cannot start, for example because the port is taken
 */
export async function startGateway(
  { seeds, supervisor, adminTokenPath, dataDir }: System,
  port = 0,
): Promise<GatewayProcess> {
  let closing = false;
  let child: ChildProcess;
  let rejectLost: (error: unknown) => void = () => {};
  const lost = new Promise<never>((_, reject) => {
    rejectLost = reject;
  });
  // Prevents an unhandled rejection if nothing waits for it.
  lost.catch(() => {});

  async function start(settings: GatewaySettings): Promise<string> {
    const started = supervisor.start("gateway", settings);
    child = started;
    const { url } = await ready("the gateway", started);
    if (url === undefined) throw new Error("Cannot start the gateway: it does not say where its page is");
    const restart = (): void => {
      if (!closing) start({ ...settings, port: Number(new URL(url).port) }).catch(rejectLost);
    };
    if (started.exitCode !== null || started.signalCode !== null) restart();
    else started.once("exit", restart);
    return url;
  }

  const url = await start({ seeds, adminTokenPath, dataDir, port });
  return {
    url,
    lost,
    get pid() {
      return child.pid;
    },
    async close() {
      closing = true;
      if (child.exitCode !== null || child.signalCode !== null) return;
      const exited = once(child, "exit");
      askToStop(child);
      const timer = setTimeout(() => child.kill("SIGKILL"), stopMs);
      await exited;
      clearTimeout(timer);
    },
  };
}
