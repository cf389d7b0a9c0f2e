import {
  array,
  clientStream,
  enumeration,
  f64,
  type Infer,
  optional,
  service,
  string,
  struct,
  uint,
  unary,
} from "pipit";
import { Measurement } from "./measurement.ts";

/** The pair of charts of a characteristic: means and ranges, means and standard deviations, or single values. */
export const ChartKind = enumeration(["xbar-r", "xbar-s", "i-mr"]);
export type ChartKind = Infer<typeof ChartKind>;

/** A row of the control plan: the limits of the drawing, and the charts of the process. */
export const Specification = struct({
  characteristic: string,
  unit: string,
  /** Specification limits; a value equal to a limit is inside. Absent if there is none on that side. */
  lower: optional(f64),
  upper: optional(f64),
  chart: ChartKind,
  /** Measurements per point: 2 to 10, and 1 for single values. */
  subgroupSize: uint,
  /** Number of points from which the control limits are computed, once. */
  baselinePoints: uint,
});
export type Specification = Infer<typeof Specification>;

/** Whether a value is inside its specification limits, below or above them, or has no limits. */
export const Verdict = enumeration(["ok", "below", "above", "unspecified"]);
export type Verdict = Infer<typeof Verdict>;

/** Number of measurements in the stream, all of which are recorded. */
export const Acknowledgement = struct({ recorded: uint });

/** Compares measurements with the specification limits, and sends them to the charts. Has no state, so any instance can take any call. */
export const Inspection = service("demo.Inspection", {
  /**
   * A station's measurements in order. There is no deadline. The reply comes when the station ends the stream and all of it is recorded.
   * After a lost connection the station sends again everything after the last acknowledged measurement, and the charts drop what they have
   * already.
   */
  submit: clientStream(Measurement, Acknowledgement, {
    idempotency: "idempotent",
    errors: { unknownCharacteristic: struct({ characteristic: string }) },
  }),
  // #region contract
  /** Compares one value with its limits. */
  judge: unary(struct({ characteristic: string, value: f64 }), struct({ verdict: Verdict }), {
    idempotency: "safe",
    errors: { unknownCharacteristic: struct({ characteristic: string }) },
  }),
  // #endregion
  /** The control plan. */
  plan: unary(struct({}), struct({ specifications: array(Specification) }), { idempotency: "safe" }),
});
