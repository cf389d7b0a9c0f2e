import { array, bool, f64, type Infer, oneway, optional, service, string, struct, uint, unary } from "pipit";

/** Progress of a station's stream. */
export const StationProgress = struct({
  station: string,
  characteristics: array(string),
  /** Sequence of the latest measurement. */
  measured: uint,
  /** Sequence up to which all measurements are recorded. */
  acknowledged: uint,
  /** How often the stream was restarted after a failure. */
  resumed: uint,
  /** Never set. It remains so that the wire format stays the same. */
  total: optional(uint),
  finished: bool,
});
export type StationProgress = Infer<typeof StationProgress>;

/** The measuring stations of a process. They mostly make calls; this service only reports their progress. */
export const Stations = service("demo.Stations", {
  progress: unary(struct({}), struct({ stations: array(StationProgress) }), { idempotency: "safe" }),
});

/** A reading of a station's temperature sensor. `sequence` counts from 1 at each start, so that gaps show losses. */
export const Reading = struct({ station: string, sequence: uint, celsius: f64 });
export type Reading = Infer<typeof Reading>;

/** Served by the gateway over UDP. A lost reading is not sent again, because the next one replaces it. */
export const Sensors = service("demo.Sensors", { report: oneway(Reading, { timeoutMs: 1000 }) });
