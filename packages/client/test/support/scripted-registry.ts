import type { InstanceView, Registry } from "@pipit/core";

/** An instance at the address `ID:1`, unless it says otherwise. */
export type Listed = Partial<InstanceView> & { readonly id: string };

interface ScriptedRegistry {
  readonly registry: Registry;
  /** The failures that clients have reported, as `ID EVIDENCE`. */
  readonly reports: string[];
  /** The signal of each watch. */
  readonly watches: AbortSignal[];
  list(this: void, ...instances: Listed[]): void;
}

const defaults = { generation: 1, port: 1, weight: 1, zone: "", version: "", metadata: {}, state: "up" } as const;

/** A registry that lists the same instances for every service. Without any, it is silent until `list` is called. */
export function scriptedRegistry(...first: Listed[]): ScriptedRegistry {
  let listed = first.length === 0 ? undefined : first;
  const wakers: (() => void)[] = [];
  const reports: string[] = [];
  const watches: AbortSignal[] = [];
  const registry: Pick<Registry, "watch" | "report"> = {
    report: (id, evidence) => void reports.push(`${id} ${evidence}`),
    async *watch(service, options) {
      if (options?.signal !== undefined) watches.push(options.signal);
      for (let revision = 1; ; revision++) {
        const changed = new Promise<void>((resolve) => void wakers.push(resolve));
        const instances = listed?.map((one) => ({ ...defaults, service, host: one.id, ...one }));
        if (instances !== undefined) yield { revision, instances };
        await changed;
      }
    },
  };
  function list(...instances: Listed[]): void {
    listed = instances;
    for (const wake of wakers.splice(0)) wake();
  }
  return { registry: registry as Registry, reports, watches, list };
}
