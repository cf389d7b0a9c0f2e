/** The releases that are compared, by version. */
export const versions = { "1.0": "3e163e48", "1.1": "5b9d9de3", today: "today" } as const;

export type ByVersion = Readonly<Record<keyof typeof versions, unknown>>;

interface Difference {
  /** Why users may observe it. A change in today's code also needs an entry in the changelog. */
  readonly reason: string;
  readonly programs: readonly string[];
  /** The transports that show it. Default: all of the program's. */
  readonly over?: readonly string[];
  readonly observations: readonly string[];
  readonly values: ByVersion;
}

const json = ["HTTP", "fetch"];

/** Regressions of 1.1. They also prove that the comparison is able to find a regression. */
const regressions: readonly Difference[] = [
  {
    reason: "1.1 passed undefined properties to handlers, so that merging a patch erased stored values",
    programs: ["partial updates"],
    over: json,
    observations: ["undefined with Zod", "undefined with Valibot", "undefined without a schema"],
    values: { "1.0": "kept", "1.1": "erased", today: "kept" },
  },
  {
    reason: "1.1 sent a tag for each undefined property, which could push a reply over the size limit",
    programs: ["replies with undefined properties"],
    over: json,
    observations: ["with Zod", "without a schema", "in a stream"],
    values: { "1.0": { name: "Ada" }, "1.1": { name: "Ada", email: undefined }, today: { name: "Ada" } },
  },
  {
    reason: "1.1 gave interceptors the unvalidated message of a duplicate, so that the retry of a paid order failed",
    programs: ["once, with an audit that relies on a default"],
    observations: ["retry"],
    values: { "1.0": 1, "1.1": "internal", today: 1 },
  },
  {
    reason: "1.1 mistook slow streams and nested calls for a deadlock, and refused the requests behind them",
    programs: ["large requests that wait for a slow backend", "large requests to streams that report progress"],
    over: ["native"],
    observations: ["results"],
    values: { "1.0": ["ok"], "1.1": ["ok", "resource_exhausted"], today: ["ok"] },
  },
  {
    reason: "In 1.1, a few paused streams took the connection's whole flow control window",
    programs: ["paused downloads"],
    over: ["native"],
    observations: ["another stream takes at most ten round trips"],
    values: { "1.0": true, "1.1": false, today: true },
  },
  {
    reason: "1.1 granted request credit in small steps",
    programs: ["a burst"],
    over: ["native"],
    observations: ["takes at most two round trips"],
    values: { "1.0": true, "1.1": false, today: true },
  },
  {
    reason: "In 1.1, a graceful shutdown failed the calls that waited for request credit",
    programs: ["shutdown during a burst"],
    over: ["native"],
    observations: ["results"],
    values: { "1.0": ["ok"], "1.1": ["ok", "unavailable"], today: ["ok"] },
  },
];

/** Security fixes, and corrections of wrong results. */
const corrections: readonly Difference[] = [
  {
    reason: "1.0 lost the types that JSON lacks, unless the method had a codec",
    programs: ["values that JSON lacks"],
    over: json,
    observations: [
      "a Date survives",
      "a bigint survives",
      "undefined survives in an array",
      "undefined survives in a Map",
      "undefined survives in a Set",
      "undefined survives under a required key",
    ],
    values: { "1.0": false, "1.1": true, today: true },
  },
  {
    reason: "1.0 ran no interceptors for a duplicate, so that a caller whom they reject got the stored reply",
    programs: [
      "once, with an audit that relies on a default",
      "once, with a refinement",
      "once, with an async refinement",
      "once, with an interceptor that ignores the message",
    ],
    observations: ["interceptions"],
    values: { "1.0": 1, "1.1": 2, today: 2 },
  },
  {
    reason: "In 1.0, cancellations waited behind requests for which the server had no memory",
    programs: ["large requests that are cancelled"],
    over: ["native"],
    observations: ["all handlers are cancelled"],
    values: { "1.0": false, "1.1": true, today: true },
  },
  {
    reason: "A duplicate is validated when an interceptor reads its message. A failed refinement does not reject it",
    programs: ["once, with a refinement"],
    observations: ["the retry is refined"],
    values: { "1.0": false, "1.1": false, today: true },
  },
  {
    reason: "A shared buffer or default exposed the data of one message to the reader of another",
    programs: ["stored records"],
    observations: ["the bytes own their buffer", "records have their own defaults"],
    values: { "1.0": false, "1.1": false, today: true },
  },
  {
    reason: "Only the first of a handler's concurrent calls got a share of the retry budget",
    programs: ["nested calls that fail once"],
    observations: ["three calls at once"],
    values: { "1.0": "ok and unavailable", "1.1": "ok and unavailable", today: "ok" },
  },
  {
    reason: "A nested call waited for a stopped server until the deadline, which left its handler no time to recover",
    programs: ["a stopped dependency"],
    observations: ["a nested call, without a restart"],
    values: { "1.0": "deadline_exceeded", "1.1": "deadline_exceeded", today: "no ad" },
  },
  {
    reason: "The circuit breaker ejected a server that was no worse than the others",
    programs: ["a short outage that all servers share"],
    observations: ["servers in use afterwards"],
    values: { "1.0": 1, "1.1": 1, today: 2 },
  },
  {
    reason: "The balancer counted the code unknown as a quick success, so that a broken server attracted calls",
    programs: ["a server that fails fast with unknown"],
    observations: ["gets at most its share"],
    values: { "1.0": false, "1.1": false, today: true },
  },
];

/** Every difference between the releases. One that is missing here, or is not observed as listed, fails the test. */
export const differences: readonly Difference[] = [...regressions, ...corrections];
