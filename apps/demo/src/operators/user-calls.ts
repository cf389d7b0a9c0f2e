import { setTimeout as sleep } from "node:timers/promises";
import type { PipitClient } from "pipit";
import { Inspection, NonConformance, Supervisor } from "../contracts/index.ts";
import { chartsOf } from "../processes/connect.ts";
import { workOnTickets } from "./work-on-tickets.ts";

/** Time between two parts that are checked, in milliseconds. */
const lookupMs = 50;
/**
 * Values of a part, all checked at once: 200 per second in all, enough for steady shares. If they were checked one by one, all servers
 * would be idle each time, and the fastest would get every call.
 */
const valuesOfPart = 10;
/** Time between two requests for a chart's capability, in milliseconds. */
const capabilityMs = 500;
/** Time between two rounds with the tickets, in milliseconds. */
const ticketMs = 500;
/** Time between two reads of the canary's share, in milliseconds. */
const settingsMs = 500;
/** Most pieces of work at a time. Beyond that no new ones begin. */
const maxRunning = 100;

/**
 * Simulates operators, who check values, look at charts, and assign and close tickets. All calls are `safe` or `once`, so none may fail
 * when single instances do. The client's interceptor counts them.
 */
export async function makeUserCalls(client: PipitClient, signal: AbortSignal): Promise<void> {
  const inspection = client.service(Inspection);
  const tickets = client.service(NonConformance);
  const charts = chartsOf(client);
  // Gossip finds the services one after the other. Work begins when all three are found.
  const startupOptions = { signal, waitForReady: true, timeoutMs: 60_000 };
  const [{ specifications }] = await Promise.all([
    inspection.plan({}, startupOptions),
    tickets.list({ limit: 1 }, startupOptions),
    charts.list({}, startupOptions),
  ]);
  let open = 0;
  let turn = 0;
  let lookups = 0;
  let canaryPercent = 0;

  await Promise.all([
    repeatEvery(lookupMs, lookPartUp),
    repeatEvery(capabilityMs, lookAtChart),
    repeatEvery(ticketMs, () => workOnTickets(tickets, signal)),
    repeatEvery(settingsMs, readCanaryShare),
  ]);

  /** Starts `work` at regular intervals, even if the last one is still running: a slow server does not reduce the load. */
  async function repeatEvery(ms: number, work: () => Promise<unknown>): Promise<void> {
    while (!signal.aborted) {
      if (open < maxRunning) {
        open++;
        // The client's interceptor counts failures. There is nothing else to do about one.
        void work().then(
          () => open--,
          () => open--,
        );
      }
      await sleep(ms, undefined, { signal }).catch(() => {});
    }
  }

  async function lookPartUp(): Promise<void> {
    await Promise.all(Array.from({ length: valuesOfPart }, lookUp));
  }

  async function lookUp(): Promise<void> {
    const {
      characteristic,
      lower = 0,
      upper = lower + 1,
    } = specifications[turn++ % specifications.length] ?? throwEmptyPlan();
    const value = lower + (upper - lower) * ((turn % 120) / 100);
    // #region canary
    // 100 operators take turns. The step of 37 spreads the canary's users over time.
    const operator = (lookups++ * 37) % 100;
    // Without a running canary, tagged calls fall back to the untagged instances.
    const tag = operator < canaryPercent ? "canary" : "";
    // #endregion
    // #region call
    await inspection.judge({ characteristic, value }, { tag, signal });
    // #endregion
  }

  async function readCanaryShare(): Promise<void> {
    ({ canaryPercent } = await client.service(Supervisor).list({}, { signal }));
  }

  async function lookAtChart(): Promise<void> {
    const { characteristic } = specifications[turn++ % specifications.length] ?? throwEmptyPlan();
    await charts.capability({ characteristic }, { signal, hashKey: characteristic });
  }
}

function throwEmptyPlan(): never {
  throw new Error("The control plan is empty");
}
