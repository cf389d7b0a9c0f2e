import type { Client, PipitClient } from "pipit";
import { Charts, type ChartSummary } from "../contracts/index.ts";
import type { LiveEvent } from "./events.ts";
import { repeat } from "./repeat.ts";
import { alarmOf, capabilityOf, chartFrameOf, limitsOf, pointOf } from "./to-page.ts";

/** How often new characteristics, counts and capabilities are requested, in milliseconds. */
const pollMs = 2000;

/** Pause before a failed watch is started again, in milliseconds, in case no instance is available. */
const rewatchMs = 200;

/** Number of past events that are requested at the start: enough to fill a chart. */
const history = 200;

/** What the functions need that follow charts and tickets. */
export interface Follower {
  readonly client: PipitClient;
  readonly emit: (event: LiveEvent) => void;
  /** Adds a line to the page's journal. */
  readonly addToJournal: (text: string) => void;
  readonly signal: AbortSignal;
}

/** A client of the charts that waits until gossip has found an instance: a gateway that has just joined knows none yet. */
export function chartsOfGateway(client: PipitClient): Client<typeof Charts> {
  return client.service(Charts, { waitForReady: true });
}

/** Follows the charts of every characteristic. When an instance is lost, the watch continues at another one after the last event seen. */
export async function followCharts(follower: Follower): Promise<void> {
  const { client, emit, signal } = follower;
  const charts = chartsOfGateway(client);
  const followed = new Map<string, Promise<void>>();
  await repeat(pollMs, signal, async () => {
    for (const summary of (await charts.list({}, { signal })).charts) {
      const { characteristic, measurementCount: measured, outOfSpecification } = summary;
      if (!followed.has(characteristic)) followed.set(characteristic, followChart(follower, summary));
      emit({ type: "parts", characteristic, parts: { measured, outOfSpecification } });
      emit({ type: "capability", capability: capabilityOf(await charts.capability({ characteristic }, { signal })) });
    }
  });
  await Promise.all(followed.values());
}

async function followChart({ client, emit, addToJournal, signal }: Follower, summary: ChartSummary): Promise<void> {
  const charts = chartsOfGateway(client);
  const { characteristic, lastEvent } = summary;
  let frame = chartFrameOf(summary);
  let after = Math.max(0, lastEvent - history);
  emit({ type: "chart", chart: frame });

  await repeat(rewatchMs, signal, async () => {
    for await (const { number, event } of charts.watch({ characteristic, after }, { signal, timeoutMs: Infinity })) {
      after = number;
      switch (event.type) {
        case "point":
          emit({ type: "points", characteristic, points: [pointOf(event.value)] });
          break;
        case "alarm":
          emit({ type: "alarms", alarms: [alarmOf(event.value)] });
          break;
        case "limits":
          frame = { ...frame, limits: limitsOf(event.value) };
          emit({ type: "chart", chart: frame });
          break;
        case "owner": {
          const { owner, version } = event.value;
          // Only a change that happens after the gateway's start is news.
          if (number > lastEvent && frame.owner !== "") addToJournal(takeoverText(characteristic, frame.owner, owner));
          frame = { ...frame, owner, version };
          emit({ type: "chart", chart: frame });
          break;
        }
        default:
          event satisfies never;
      }
    }
  });
}

/** The journal's line for a chart's new owner. An instance that was restarted can follow itself. */
function takeoverText(characteristic: string, before: string, owner: string): string {
  return owner === before
    ? `${owner} resumed ${characteristic}`
    : `${owner} took over ${characteristic} from ${before}`;
}
