import { type Attributes, SpanKind, type SpanOptions } from "@opentelemetry/api";
import type { Code, Method } from "@pipit/core";

/*
 * Names and values of OpenTelemetry's semantic conventions for RPC, version 1.45, and of Pipit's own metrics, for which there are none.
 */

/** Which end of a call. */
export type Side = "client" | "server";

/** Bounds of the histograms' buckets, in seconds. Calls end after 10 s by default, and a little more: without 11, these would look like 20 s. */
export const durationBounds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 11, 30, 60,
];

/** The histograms of calls. */
export const durationNames: Readonly<Record<Side, { readonly name: string; readonly description: string }>> = {
  client: { name: "rpc.client.call.duration", description: "Calls that this process made, with their retries" },
  server: { name: "rpc.server.call.duration", description: "Calls that this process served" },
};

/** Values of `rpc.system.name` that are not the name of the wire protocol. */
const systems: Readonly<Record<string, string>> = { tri: "dubbo" };

/** Most targets whose names are kept for one method. A program may make a client for each of many servers. */
const maxKept = 1000;

/** What names a call: an `ObservedCall` or a `Context`. */
export interface NamedCall {
  readonly method: Method;
  readonly protocol?: string | undefined;
  readonly wireName?: string | undefined;
  /** Only in clients. */
  readonly target?: string | undefined;
}

/** What is told of each call of a method, at one side, by one protocol, and to one target. */
export interface CallNames {
  readonly protocol: string;
  readonly target: string;
  /** `package.Service/method` as the protocol spells it, which is also the name of its spans. */
  readonly name: string;
  /** With the attributes that samplers see. */
  readonly span: SpanOptions;
  /** The same attributes, for metrics. */
  readonly attributes: Attributes;
  /** Attributes of its durations, by {@link Code}. Made when they are first needed. */
  readonly outcomes: Map<Code | undefined, Attributes>;
}

interface KnownNames {
  latest: CallNames;
  readonly all: Map<string, CallNames>;
}

const known = { client: new WeakMap<Method, KnownNames>(), server: new WeakMap<Method, KnownNames>() };

/** The names of a call. Made once, since they are needed for each. */
export function namesOf(side: Side, call: NamedCall): CallNames {
  const { method, protocol = "pipit", target = "" } = call;
  const names = known[side].get(method);
  if (names === undefined) {
    const latest = makeNames(side, call, protocol, target);
    known[side].set(method, { latest, all: new Map([[`${protocol} ${target}`, latest]]) });
    return latest;
  }
  if (names.latest.target !== target || names.latest.protocol !== protocol) {
    const key = `${protocol} ${target}`;
    let latest = names.all.get(key);
    if (latest === undefined) {
      latest = makeNames(side, call, protocol, target);
      if (names.all.size >= maxKept) names.all.clear();
      names.all.set(key, latest);
    }
    names.latest = latest;
  }
  return names.latest;
}

function makeNames(side: Side, { method, wireName }: NamedCall, protocol: string, target: string): CallNames {
  const name = wireName ?? `${method.service}/${method.name}`;
  const attributes = {
    "rpc.system.name": systems[protocol] ?? protocol,
    "rpc.method": name,
    // Where the program wanted to call, and not the server that answered, of which there may be many.
    ...(side === "client" ? addressAttributes("server", target) : {}),
  };
  const kind = side === "client" ? SpanKind.CLIENT : SpanKind.SERVER;
  return { protocol, target, name, span: { kind, attributes }, attributes, outcomes: new Map() };
}

/** `OK`, or the code as gRPC writes it: `DEADLINE_EXCEEDED`. */
export function statusOf(code: Code | undefined): string {
  return code === undefined ? "OK" : code.toUpperCase();
}

/** Failures that are the server's, and not its answer to the caller: as in the conventions for gRPC. */
const serverErrors: ReadonlySet<Code> = new Set<Code>([
  "unknown",
  "deadline_exceeded",
  "unimplemented",
  "internal",
  "unavailable",
  "data_loss",
]);

/** Whether a code counts as an error on this side. */
export function isError(side: Side, code: Code | undefined): code is Code {
  return code !== undefined && (side === "client" || serverErrors.has(code));
}

/** The attributes of a call's duration. */
export function durationAttributes(side: Side, names: CallNames, code: Code | undefined): Attributes {
  let attributes = names.outcomes.get(code);
  if (attributes === undefined) {
    attributes = outcomeAttributes(side, code, names.attributes);
    names.outcomes.set(code, attributes);
  }
  return attributes;
}

/** The attributes that tell how a call ended, added to `base`. */
export function outcomeAttributes(side: Side, code: Code | undefined, base: Attributes = {}): Attributes {
  const status = statusOf(code);
  return { ...base, "rpc.status_code": status, ...(isError(side, code) ? { "error.type": status } : {}) };
}

/** `host:port` as two attributes; the path of a Unix socket, a list, or the name of a service as one. */
export function addressAttributes(prefix: "server" | "network.peer", address: string): Attributes {
  const [, host, port] = /^(?!unix:)([^,]+):(\d+)$/.exec(address) ?? [];
  if (host === undefined) return { [`${prefix}.address`]: address.replace(/^unix:/, "") };
  return { [`${prefix}.address`]: host.replaceAll(/[[\]]/g, ""), [`${prefix}.port`]: Number(port) };
}
