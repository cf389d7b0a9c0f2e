import { type Method, service } from "@pipit/core";
import { changesOf } from "../../src/snapshot/compare-snapshots.ts";
import { describeMethods } from "../../src/snapshot/describe-methods.ts";
import type { Finding } from "../../src/snapshot/finding.ts";
import type { Snapshot } from "../../src/snapshot/snapshot.ts";

/** The snapshot of a method, named `S/m`. */
export function snapshotOf(m: Method): Snapshot {
  return { pipitSnapshot: 1, accepted: {}, methods: describeMethods([service("S", { m })]) };
}

/** The changes of a method, in which a risk is not yet `breaking`. */
export function findingsOf(old: Method, now: Method): Finding[] {
  return changesOf("S/m", snapshotOf(old), snapshotOf(now));
}
