import { array, bool, type Infer, optional, service, string, struct, uint, unary } from "pipit";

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
  /** Number of all measurements, if they come from a file. */
  total: optional(uint),
  finished: bool,
});
export type StationProgress = Infer<typeof StationProgress>;

/** The measuring stations of a process. They mostly make calls; this service only reports their progress. */
export const Stations = service("demo.Stations", {
  progress: unary(struct({}), struct({ stations: array(StationProgress) }), { idempotency: "safe" }),
});
