import { setTimeout as sleep } from "node:timers/promises";
import type { PipitClient } from "pipit";
import { Inspection, NonConformance, Supervisor, type Ticket } from "../contracts/index.ts";
import { chartsOf } from "../processes/connect.ts";

/** Time between two parts that are checked, in milliseconds. */
const lookupMs = 50;
/**
 * Values of a part, all checked at once: 200 per second in all, enough for steady shares. If they were checked one by one, all servers
 * would be idle each time, and the fastest would get every call.
 */
const valuesOfPart = 10;
/** Time between two requests for a chart's capability, in milliseconds. */
const capabilityMs = 500;
/**
 * Time between two rounds with the tickets, in milliseconds. Each round assigns one and closes one, twice as many as the line's alarms
 * open.
 */
const ticketMs = 500;
/** Time between two reads of the canary's share, in milliseconds. */
const settingsMs = 500;
/** Tickets that stay open, and that stay assigned, for users of the page. */
const keptOpen = 12;
const keptAssigned = 6;
/** Number of tickets that are listed, newest first. */
const listedTickets = 500;
/** Most pieces of work at a time. Beyond that no new ones begin. */
const maxRunning = 100;

const names = ["Ada", "Grace", "Walter", "Kaoru"];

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
    repeatEvery(ticketMs, workOnTicket),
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

  async function workOnTicket(): Promise<void> {
    const [open, assigned] = await Promise.all(
      (["open", "assigned"] as const).map((state) => tickets.list({ state, limit: listedTickets }, { signal })),
    );
    const toAssign = oldestBeyond(keptOpen, open?.tickets);
    const toClose = oldestBeyond(keptAssigned, assigned?.tickets);
    await Promise.all([
      toAssign && tickets.assign({ number: toAssign, assignee: names[toAssign % names.length] ?? "Ada" }, { signal }),
      toClose && tickets.close({ number: toClose, resolution: "Machine adjusted, parts sorted" }, { signal }),
    ]);
  }
}

/** Number of the oldest ticket; undefined if there are at most `left` tickets. */
function oldestBeyond(left: number, tickets: readonly Ticket[] = []): number | undefined {
  return tickets.length > left ? tickets.at(-1)?.number : undefined;
}

function throwEmptyPlan(): never {
  throw new Error("The control plan is empty");
}
