import { once } from "node:events";
import { startGateway } from "./supervisor/gateway-process.ts";
import { startSystem, type System } from "./supervisor/start-system.ts";

/** Number of processes of each kind: at least two where the loss of one is shown, three where the load is shared. */
export const processCounts = { stations: 2, inspection: 3, charts: 3, "non-conformance": 2, operators: 1 } as const;

/** Options of {@link runLive}. */
export interface LiveOptions {
  readonly planPath: string;
  readonly seed: number;
  /** Port of the page; 0 chooses a free one. */
  readonly port: number;
  readonly signal: AbortSignal;
}

/** Starts the whole demo and its page, says what it does, prints one address, and runs until `signal` fires. */
export async function runLive({ planPath, seed, port, signal }: LiveOptions): Promise<void> {
  const onStep = (step: string): void => console.log(`${step} …`);
  const system = await startSystem({ planPath, seed, counts: processCounts, signal, onStep });
  try {
    onStep("Starting the page");
    const gateway = await startGateway(system, port);
    try {
      console.log(
        `\nOpen ${gateway.url}\nKill, freeze and slow down processes there, or start a canary. Press Ctrl-C to stop.`,
      );
      console.log(`\nTo see all instances in another terminal:\n${statusCommand(system)}`);
      if (!signal.aborted) await Promise.race([once(signal, "abort"), gateway.lost]);
    } finally {
      await gateway.close();
    }
  } finally {
    await system.close();
  }
}

function statusCommand({ seeds, adminTokenPath }: System): string {
  return `PIPIT_ADMIN_TOKEN_FILE="${adminTokenPath}" npm run -s pipit -- status gossip:${seeds.join()} --cluster demo`;
}
