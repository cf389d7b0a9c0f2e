import type { Fault } from "./contract.ts";
import type { Instance, Tour, TourStep, TourStepId } from "./events.ts";

/*
 * The guided tour: it kills an instance, waits until the others notice and its calls have moved, and starts it again. It is a pure function
 * of what the gateway observes: it reads no clock and controls no process, so that a test can run it at once. All times are measured at the
 * gateway: from the action until a caller or a member of the cluster sees the effect.
 */

/** A step that takes longer has failed. On an idle machine, detection takes about a second and a start a few. */
const stepTimeoutMs = 60_000;

/** How long the instance stays dead after its calls have moved, in milliseconds, so that a person can see the page without it. */
const pauseMs = 1_500;

/** The calls have moved when the dead instance takes none, and the others take at least this part of the service's lowest recent rate. */
const rebalancedShare = 0.8;

/** What the tour observes. */
export interface TourView {
  readonly nowMs: number;
  readonly instances: readonly Instance[];
  /** Failed user calls since the start of the demo. */
  readonly failedCalls: number;
}

/** The state of a running tour. */
export interface TourRun {
  readonly tour: Tour;
  /** A fault to apply now. The caller applies it once, and clears it. */
  readonly pendingFault?: { readonly type: Fault; readonly instance: string } | undefined;
  /** When the last fault was applied; the step's time is measured from here. */
  readonly sinceMs: number;
  /** When the instance is to be started again; `undefined` before its calls have moved, and after the start. */
  readonly restartAtMs?: number | undefined;
  /** Lowest number of calls per second that its service took before the tour. The rate just before the kill could be a burst. */
  readonly leastRate: number;
  readonly failedBefore: number;
}

const texts: Readonly<Record<TourStepId, string>> = {
  kill: "Kill one instance with SIGKILL, without warning",
  detect: "Its peers' probes time out, and gossip reports the failure",
  rebalance: "Callers move its calls to the remaining instances",
  restart: "Restart it: it rejoins, and clients discover it",
};

/** A tour that has not started, for the page to show its steps. */
export const idleTour: Tour = {
  state: "idle",
  steps: (Object.keys(texts) as TourStepId[]).map((id) => ({ id, state: "waiting", text: texts[id] })),
  failedCalls: 0,
};

/** A healthy instance of a service that has others. Prefers the service with the most calls. */
export function chooseTarget(instances: readonly Instance[]): Instance | undefined {
  const healthy = instances.filter(({ condition, seen, tag }) => condition === "running" && seen === "up" && !tag);
  const spare = healthy.filter(({ service }) => healthy.filter((other) => other.service === service).length > 1);
  return spare.sort((a, b) => b.callsPerSecond - a.callsPerSecond)[0];
}

/** Begins a tour by killing `target`, whose service takes at least `leastRate` calls per second. */
export function beginTour(target: Instance, leastRate: number, view: TourView): TourRun {
  const steps = idleTour.steps.map((step) => (step.id === "kill" ? { ...step, state: "active" as const } : step));
  return {
    tour: { state: "running", target: target.id, steps, failedCalls: 0 },
    pendingFault: { type: "kill", instance: target.id },
    sinceMs: view.nowMs,
    leastRate,
    failedBefore: view.failedCalls,
  };
}

/** The tour that a restarted gateway continues. Nobody observed the steps meanwhile, so a running tour skips to the instance's restart. */
export function resumeTour(run: TourRun, nowMs: number): TourRun {
  if (run.tour.state !== "running") return run;
  const steps = run.tour.steps.map((step): TourStep => {
    if (step.state === "done") return step;
    if (step.id === "restart") return { ...step, state: "active" };
    return { ...step, state: "failed", text: "Not measured, because the gateway was restarted" };
  });
  return { ...run, tour: { ...run.tour, steps, isInterrupted: true }, pendingFault: undefined, restartAtMs: nowMs };
}

/** The tour after a new observation. Returns the same object if nothing has changed. */
export function advanceTour(run: TourRun, view: TourView): TourRun {
  const { tour, restartAtMs } = run;
  const step = tour.steps.find(({ state }) => state === "active");
  const target = view.instances.find(({ id }) => id === tour.target);
  if (tour.state !== "running" || step === undefined) return run;
  if (restartAtMs !== undefined) {
    if (view.nowMs < restartAtMs || target === undefined) return run;
    // A person, or the previous gateway, may have restarted it already.
    const isDead = target.condition === "crashed";
    return {
      ...run,
      pendingFault: isDead ? { type: "restart", instance: target.id } : undefined,
      sinceMs: view.nowMs,
      restartAtMs: undefined,
    };
  }

  const elapsedMs = view.nowMs - run.sinceMs;
  const failedCalls = view.failedCalls - run.failedBefore;
  const text = target === undefined ? undefined : outcomeOf(step.id, target, run, view);
  if (text === undefined) {
    if (elapsedMs <= stepTimeoutMs) return run;
    const late = `Not seen within ${stepTimeoutMs / 1000} s: ${step.text}`;
    const steps = put(tour.steps, { ...step, state: "failed", text: late });
    return { ...run, pendingFault: undefined, tour: { ...tour, state: "failed", steps, failedCalls } };
  }

  const steps = put(tour.steps, {
    ...step,
    state: "done",
    elapsedMs: tour.isInterrupted ? undefined : elapsedMs,
    text,
  });
  const next = steps.find(({ state }) => state === "waiting");
  if (next === undefined)
    return { ...run, pendingFault: undefined, tour: { ...tour, state: "done", steps, failedCalls } };
  return {
    ...run,
    pendingFault: undefined,
    tour: { ...tour, steps: put(steps, { ...next, state: "active" }), failedCalls },
    restartAtMs: next.id === "restart" ? view.nowMs + pauseMs : undefined,
  };
}

/** Describes the result of a step; `undefined` until there is one. */
function outcomeOf(step: TourStepId, target: Instance, run: TourRun, view: TourView): string | undefined {
  switch (step) {
    case "kill":
      return target.condition === "crashed" ? `${target.id} was killed with SIGKILL` : undefined;
    case "detect":
      return target.seen === "gone" || target.seen === "stale" ? `Gossip has removed ${target.id}` : undefined;
    case "rebalance": {
      const own = view.instances.filter(({ service }) => service === target.service);
      const serving = own.filter(({ seen }) => seen === "up");
      const calls = own.reduce((sum, { callsPerSecond }) => sum + callsPerSecond, 0);
      const moved = target.callsPerSecond === 0 && calls > 0 && calls >= run.leastRate * rebalancedShare;
      const others = serving.length === 1 ? "1 other instance serves" : `${serving.length} other instances serve`;
      // The text has no rate: the last second includes the failover, so its rate is not the steady one.
      return moved ? `${others} all calls to ${target.service}` : undefined;
    }
    case "restart":
      // Any call counts: a new process answers its first calls slowly, and the balancer notices that.
      return target.seen === "up" && target.callsPerSecond > 0
        ? `${target.id} is back, and serves calls again`
        : undefined;
  }
}

function put(steps: readonly TourStep[], step: TourStep): readonly TourStep[] {
  return steps.map((known) => (known.id === step.id ? step : known));
}
