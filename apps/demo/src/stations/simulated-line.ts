import { normalAt } from "./random.ts";

/** A disturbance of a process that repeats after a number of measurements. */
export type Disturbance =
  /** The mean jumps, until the machine is adjusted. */
  | { readonly type: "shift"; readonly sigmas: number; readonly length: number }
  /** The mean moves slowly by this much, and is then reset. */
  | { readonly type: "drift"; readonly sigmas: number; readonly length: number }
  /** The mean moves all the time; the tool is changed at the end of each period. */
  | { readonly type: "toolWear"; readonly sigmas: number }
  /** Single values far from the mean. */
  | { readonly type: "outlier"; readonly sigmas: number };

/** A characteristic with the parameters of its process. */
export interface SimulatedCharacteristic {
  readonly characteristic: string;
  readonly mean: number;
  readonly sigma: number;
  readonly disturbance: Disturbance;
  /** Measurements from one disturbance to the next. The first period has none, because it is the baseline. */
  readonly period: number;
}

/** A station. It measures its characteristics in turn. */
export interface SimulatedStation {
  readonly name: string;
  readonly characteristics: readonly SimulatedCharacteristic[];
}

/** Measurements per second and characteristic, with the page. The line then raises alarms at a rate that a person can follow. */
export const defaultMeasurementsPerSecond = 1;

/* The simulated line. Means and sigmas fit the control plan in `data/line.json`. */
const turning: readonly SimulatedCharacteristic[] = [
  {
    characteristic: "shaft diameter",
    mean: 25,
    sigma: 0.004,
    disturbance: { type: "toolWear", sigmas: 0.6 },
    period: 600,
  },
  {
    characteristic: "shaft roughness",
    mean: 0.8,
    sigma: 0.05,
    disturbance: { type: "outlier", sigmas: 5 },
    period: 200,
  },
];
const boring: readonly SimulatedCharacteristic[] = [
  {
    characteristic: "bore diameter",
    mean: 12,
    sigma: 0.006,
    disturbance: { type: "shift", sigmas: 1.6, length: 16 },
    period: 420,
  },
];
const filling: readonly SimulatedCharacteristic[] = [
  {
    characteristic: "fill volume",
    mean: 500,
    sigma: 1.2,
    disturbance: { type: "shift", sigmas: -2.5, length: 10 },
    period: 240,
  },
];
const moulding: readonly SimulatedCharacteristic[] = [
  {
    characteristic: "wall thickness",
    mean: 2.4,
    sigma: 0.02,
    disturbance: { type: "drift", sigmas: 2.4, length: 30 },
    period: 480,
  },
  {
    characteristic: "part weight",
    mean: 31.5,
    sigma: 0.11,
    disturbance: { type: "outlier", sigmas: -4.5 },
    period: 180,
  },
];

/** The stations of a process. There are two kinds of production cell, which alternate, so that each further process measures something. */
export function stationsOf(instance: number): readonly SimulatedStation[] {
  const first = { turning, boring };
  const second = { filling, moulding };
  return Object.entries((instance % 2 === 1 ? first : second) ?? {}).map(([kind, characteristics]) => ({
    name: `${kind}-${instance}`,
    characteristics,
  }));
}

/** The value and characteristic of a station's measurement number `sequence`, from 1. */
export function measure(
  seed: number,
  { name, characteristics }: SimulatedStation,
  sequence: number,
): { readonly characteristic: string; readonly value: number } {
  const of = characteristics[(sequence - 1) % characteristics.length];
  if (of === undefined) throw new RangeError(`Station ${name} measures nothing`);
  /** Number of earlier measurements of this characteristic. */
  const index = Math.floor((sequence - 1) / characteristics.length);
  const noise = normalAt(seed, `${name}/${of.characteristic}`, index);
  return { characteristic: of.characteristic, value: of.mean + of.sigma * (noise + displacement(of, index)) };
}

/** How far the process is from its mean, in sigmas. */
export function displacement({ disturbance, period }: SimulatedCharacteristic, index: number): number {
  if (index < period) return 0;
  const phase = index % period;
  switch (disturbance.type) {
    case "shift":
      return phase < disturbance.length ? disturbance.sigmas : 0;
    case "drift":
      return phase < disturbance.length ? (disturbance.sigmas * phase) / disturbance.length : 0;
    case "toolWear":
      return (disturbance.sigmas * phase) / period;
    case "outlier":
      return phase === 0 ? disturbance.sigmas : 0;
    default:
      return disturbance satisfies never;
  }
}
