/*
 * The state that the page shows, and the events that change it. The gateway keeps one `PageState` for pages that open later, and sends the
 * events to every browser. Both use the same reducer (`page/state.js`), so that their states agree.
 *
 * Everything here is plain data that survives `JSON.stringify`. Times are milliseconds since 1970.
 */

/** Centre line and control limits of one panel; the zones A, B and C are thirds between centre and limit. */
export interface ControlLimits {
  readonly center: number;
  readonly lower: number;
  readonly upper: number;
}

/** The pair of charts of a characteristic: one for location and one for spread. */
export type ChartKind = "xbar-r" | "xbar-s" | "i-mr";

/** One point of a control chart: a sample, or a single value. */
export interface ChartPoint {
  /** From 1, per characteristic. */
  readonly number: number;
  readonly atMs: number;
  /** Mean of the sample, or the value. */
  readonly location: number;
  /** Range, standard deviation or moving range; null for the first single value. */
  readonly spread: number | null;
}

/** A point that completed the pattern of a Nelson rule (1 to 8). */
export interface Mark {
  readonly point: number;
  readonly panel: "location" | "spread";
  readonly rule: number;
}

/** A pair of control charts without its points. */
export interface ChartFrame {
  readonly characteristic: string;
  readonly unit: string;
  readonly kind: ChartKind;
  /** Measurements per point. */
  readonly subgroupSize?: number | undefined;
  /** Absent until the baseline is complete. */
  readonly limits?: { readonly location: ControlLimits; readonly spread: ControlLimits } | undefined;
  /** The instance that owns the chart now, and the version, which rises with each change of owner. */
  readonly owner: string;
  readonly version: number;
}

/** Numbers of the parts that a chart has recorded since the start. */
export interface PartCounts {
  readonly measured: number;
  readonly outOfSpecification: number;
}

export interface Chart extends ChartFrame {
  /** In order of `number`, the newest `maxPoints`. */
  readonly points: readonly ChartPoint[];
  /** The alarms of those points. */
  readonly marks: readonly Mark[];
  readonly parts?: PartCounts | undefined;
}

/**
 * How well a process stays within its specification limits. Values are absent if they are not known yet, or if there is no limit on that
 * side.
 */
export interface Capability {
  readonly characteristic: string;
  readonly unit: string;
  readonly lower?: number | undefined;
  readonly upper?: number | undefined;
  /** From the spread within samples: what the process could achieve. */
  readonly cp?: number | undefined;
  readonly cpk?: number | undefined;
  /** From all values: what it has achieved. */
  readonly pp?: number | undefined;
  readonly ppk?: number | undefined;
  readonly count: number;
  readonly mean: number;
  readonly sigmaOverall: number;
  /** Equal bins. */
  readonly histogram: { readonly from: number; readonly to: number; readonly counts: readonly number[] };
}

/** A violation of a rule. */
export interface Alarm extends Mark {
  readonly id: string;
  readonly atMs: number;
  readonly characteristic: string;
  readonly station: string;
  readonly value: number;
  readonly text: string;
}

/** A non-conformance: one per alarm. */
export interface Ticket {
  readonly number: number;
  /** The `id` of its alarm, and the number of that alarm's point. */
  readonly alarmId: string;
  readonly point: number;
  readonly openedAtMs: number;
  readonly closedAtMs?: number | undefined;
  readonly characteristic: string;
  readonly station: string;
  readonly rule: number;
  readonly text: string;
  readonly state: "open" | "assigned" | "closed";
  readonly assignee?: string | undefined;
  readonly resolution?: string | undefined;
}

/** Numbers of all tickets, shown or not. */
export interface TicketCounts {
  readonly open: number;
  readonly assigned: number;
  readonly closed: number;
}

/** A process of the cluster as gossip sees it. */
export interface Member {
  readonly id: string;
  readonly address: string;
  readonly state: "alive" | "suspect" | "dead" | "left";
  readonly incarnation: number;
}

/** The true state of a process, which the others can only find out by gossip and by calls. */
export const conditions = [
  "starting",
  "running",
  "slow",
  "failing",
  "frozen",
  "offline",
  "draining",
  "stopped",
  "crashed",
] as const;
export type Condition = (typeof conditions)[number];

/** The state of an instance in the registry; `gone` if it is not there. */
export type RegistryState = "up" | "suspect" | "draining" | "stale" | "gone";

/** An instance of a service: its true state, its state in the registry, and its calls in the last seconds. */
export interface Instance {
  readonly id: string;
  readonly service: string;
  readonly address: string;
  readonly condition: Condition;
  readonly seen: RegistryState;
  readonly callsPerSecond: number;
  /** Latency in milliseconds; absent if it took no calls recently. */
  readonly p50Ms?: number | undefined;
  readonly p99Ms?: number | undefined;
  /** Calls that it answered with an error. The caller does not see those, because another instance took over. */
  readonly failed: number;
  /** Its share of the calls of its service, 0 to 1. */
  readonly share: number;
  /** Its routing tag, if it is a canary. */
  readonly tag?: string | undefined;
}

/** The readings that a station's temperature sensor has sent over UDP. */
export interface Sensor {
  readonly station: string;
  /** The latest readings, oldest first. */
  readonly celsius: readonly number[];
  readonly received: number;
  /** Gaps in the sequence numbers. */
  readonly lost: number;
  /** Nothing has arrived recently. */
  readonly isSilent: boolean;
}

/** The calls that operators, stations, charts and this gateway have made. */
export interface Totals {
  /** `safe`, `idempotent` and `once` calls since the start. */
  readonly calls: number;
  /** Calls that failed for their caller. The demo shows that this stays 0. */
  readonly failed: number;
  readonly callsPerSecond: number;
  /** Latency of the operators' calls. */
  readonly p50Ms?: number | undefined;
  readonly p99Ms?: number | undefined;
  /** Measurements that the charts have recorded, each once. */
  readonly measurements: number;
  /**
   * Repeated measurements that the charts dropped. They were sent again after a failure, because the sender could not know whether they had
   * arrived.
   */
  readonly duplicates: number;
  /** How often stations restarted their stream after a failure. */
  readonly resumed: number;
}

export type TourStepId = "kill" | "detect" | "rebalance" | "restart";

export interface TourStep {
  readonly id: TourStepId;
  readonly state: "waiting" | "active" | "done" | "failed";
  /** How long the step took; absent until it is done. */
  readonly elapsedMs?: number | undefined;
  readonly text: string;
}

/** The guided tour: kill → detect → rebalance → restart. */
export interface Tour {
  readonly state: "idle" | "running" | "done" | "failed";
  /** Id of the instance that is killed. */
  readonly target?: string | undefined;
  readonly steps: readonly TourStep[];
  /** Failed user calls during the tour. */
  readonly failedCalls: number;
  /** The gateway was restarted during the tour, so the tour only restarts its instance, and measures no more times. */
  readonly isInterrupted?: boolean | undefined;
}

/** A line of the journal: what happened, and who or what caused it. */
export interface JournalEntry {
  readonly id: number;
  readonly atMs: number;
  readonly kind: "you" | "gossip" | "service" | "problem";
  readonly text: string;
}

/** Calls per second of each instance at one time. */
export interface TrafficSample {
  readonly atMs: number;
  readonly perSecond: Readonly<Record<string, number>>;
}

/** Everything the page shows. */
export interface PageState {
  readonly charts: Readonly<Record<string, Chart>>;
  readonly capability: Readonly<Record<string, Capability>>;
  /** Newest first. */
  readonly alarms: readonly Alarm[];
  /** Newest first. */
  readonly tickets: readonly Ticket[];
  readonly ticketCounts: TicketCounts;
  readonly members: readonly Member[];
  readonly instances: readonly Instance[];
  readonly sensors: readonly Sensor[];
  /** Percentage of operators whose calls go to the canary. */
  readonly canaryPercent: number;
  readonly totals: Totals;
  readonly tour: Tour;
  /** Newest first. */
  readonly journal: readonly JournalEntry[];
  /** Oldest first. */
  readonly traffic: readonly TrafficSample[];
}

/** A change of the state. Small parts are sent whole, growing ones by their additions. */
export type LiveEvent =
  | { readonly type: "snapshot"; readonly state: PageState }
  | { readonly type: "chart"; readonly chart: ChartFrame }
  | { readonly type: "points"; readonly characteristic: string; readonly points: readonly ChartPoint[] }
  | { readonly type: "parts"; readonly characteristic: string; readonly parts: PartCounts }
  | { readonly type: "capability"; readonly capability: Capability }
  | { readonly type: "alarms"; readonly alarms: readonly Alarm[] }
  | { readonly type: "tickets"; readonly tickets: readonly Ticket[] }
  | { readonly type: "ticketCounts"; readonly counts: TicketCounts }
  | { readonly type: "members"; readonly members: readonly Member[] }
  | { readonly type: "instances"; readonly instances: readonly Instance[] }
  | { readonly type: "sensors"; readonly sensors: readonly Sensor[] }
  | { readonly type: "canary"; readonly percent: number }
  | { readonly type: "totals"; readonly totals: Totals }
  | { readonly type: "traffic"; readonly sample: TrafficSample }
  | { readonly type: "tour"; readonly tour: Tour }
  | { readonly type: "journal"; readonly entries: readonly JournalEntry[] };

/** What the page's module `state.js` exports. */
export interface StateModule {
  readonly emptyState: PageState;
  /** Returns the state after an event. A pure function; parts that did not change stay the same objects. */
  readonly reduce: (state: PageState, event: LiveEvent) => PageState;
  readonly maxPoints: number;
}
