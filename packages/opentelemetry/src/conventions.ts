import { type Attributes, SpanKind, type SpanOptions } from "@opentelemetry/api";
import type { Code, Method } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";

/* Names and values from OpenTelemetry's semantic conventions for RPC, version 1.45. */

/** The client or server side of a call. */
export type Side = "client" | "server";

/** Bucket bounds of call duration histograms, in seconds. The bound at 11 isolates calls that time out at 10 s. */
export const durationBounds: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 11, 30, 60,
];

/** Names and descriptions of the call duration histograms. */
export const durationNames: Readonly<Record<Side, { readonly name: string; readonly description: string }>> = {
  client: { name: "rpc.client.call.duration", description: "Duration of client calls, including retries" },
  server: { name: "rpc.server.call.duration", description: "Duration of server calls" },
};

/** Values of `rpc.system.name` that differ from the protocol's name. */
const systems: Readonly<Record<string, string>> = { tri: "dubbo", connect: "connectrpc", websocket: "pipit" };

/** Most targets per method whose span attributes are cached, since an application may have a client per server. */
const maxCachedTargets = 1000;

/** Most endpoint tags in the metrics of a method and target. Tags may come and go, as with one per branch. */
const maxTags = 16;

/** The fields of an `ObservedCall` or a `Context` that determine span names and attributes. */
export interface NamedCall {
  readonly method: Method;
  readonly protocol?: string | undefined;
  readonly wireName?: string | undefined;
  /** The client's target. Absent on servers. */
  readonly target?: string | undefined;
}

/** The span name and attributes shared by all calls with the same method, side, protocol and target. */
export interface CallNames {
  readonly protocol: string;
  readonly target: string;
  /** The span name: `package.Service/method`, as the protocol spells it. */
  readonly name: string;
  /** Span options, with the attributes that samplers see. */
  readonly span: SpanOptions;
  /** The span's attributes, for use in metrics. */
  readonly attributes: Attributes;
  /** Attributes of the duration histogram, by status {@link Code}. Filled lazily. */
  readonly outcomes: Map<Code | undefined, Attributes>;
  /** Variants of these names for the metrics of calls to tagged endpoints, by tag. Filled lazily. */
  tagged: Map<string, CallNames> | undefined;
}

interface KnownNames {
  latest: CallNames;
  /** The wire name of `latest`, if it can differ between calls of one protocol. */
  variant: string | undefined;
  readonly all: Map<string, CallNames>;
}

const known = { client: new WeakMap<Method, KnownNames>(), server: new WeakMap<Method, KnownNames>() };

/** Returns a call's span name and attributes. Cached, since every call needs them. */
export function namesOf(side: Side, call: NamedCall): CallNames {
  const { method, protocol = "pipit", target = "" } = call;
  // Over Connect, a method has its .proto name or its contract's name, depending on the call's encoding.
  const variant = protocol === "connect" ? call.wireName : undefined;
  const names = known[side].get(method);
  if (names === undefined) {
    const latest = createNames(side, call, protocol, target);
    known[side].set(method, { latest, variant, all: new Map([[`${protocol} ${target} ${variant}`, latest]]) });
    return latest;
  }
  if (names.latest.target !== target || names.latest.protocol !== protocol || names.variant !== variant) {
    const key = `${protocol} ${target} ${variant}`;
    let latest = names.all.get(key);
    if (latest === undefined) {
      latest = createNames(side, call, protocol, target);
      if (names.all.size >= maxCachedTargets) names.all.clear();
      names.all.set(key, latest);
    }
    names.latest = latest;
    names.variant = variant;
  }
  return names.latest;
}

function createNames(side: Side, { method, wireName }: NamedCall, protocol: string, target: string): CallNames {
  const name = wireName ?? `${method.service}/${method.name}`;
  const attributes = {
    "rpc.system.name": systems[protocol] ?? protocol,
    "rpc.method": name,
    // The configured target rather than the endpoint that responded, to keep cardinality low.
    ...(side === "client" ? addressAttributes("server", addressOfTarget(target)) : {}),
  };
  const kind = side === "client" ? SpanKind.CLIENT : SpanKind.SERVER;
  return { protocol, target, name, span: { kind, attributes }, attributes, outcomes: new Map(), tagged: undefined };
}

/** Adds the tag of a client call's endpoint to its metric attributes. Tags beyond the limit become `_OTHER`. */
export function withEndpointTag(names: CallNames, tag: string | undefined): CallNames {
  if (tag === undefined) return names;
  const tagged = (names.tagged ??= new Map<string, CallNames>());
  const label = tagged.size < maxTags || tagged.has(tag) ? tag : "_OTHER";
  return getOrInsert(tagged, label, () => ({
    ...names,
    attributes: { ...names.attributes, "pipit.endpoint.tag": label },
    outcomes: new Map(),
  }));
}

/** Returns the status name for telemetry: `OK` without a code, or else gRPC's spelling, such as `DEADLINE_EXCEEDED`. */
export function statusOf(code: Code | undefined): string {
  return code === undefined ? "OK" : code.toUpperCase();
}

/** Status codes that mark a server span as an error, as in the semantic conventions for gRPC. */
const serverErrors: ReadonlySet<Code> = new Set<Code>([
  "unknown",
  "deadline_exceeded",
  "unimplemented",
  "internal",
  "unavailable",
  "data_loss",
]);

/** Whether telemetry marks a status code as an error. Clients count every failure; servers only their own faults. */
export function isError(side: Side, code: Code | undefined): code is Code {
  return code !== undefined && (side === "client" || serverErrors.has(code));
}

/** Returns the attributes for the call duration histogram: those of the call's span, plus its status. Cached. */
export function durationAttributes(side: Side, names: CallNames, code: Code | undefined): Attributes {
  let attributes = names.outcomes.get(code);
  if (attributes === undefined) {
    attributes = outcomeAttributes(side, code, names.attributes);
    names.outcomes.set(code, attributes);
  }
  return attributes;
}

/** Returns `base` plus the status code and error type attributes. */
export function outcomeAttributes(side: Side, code: Code | undefined, base: Attributes = {}): Attributes {
  const status = statusOf(code);
  return { ...base, "rpc.status_code": status, ...(isError(side, code) ? { "error.type": status } : {}) };
}

/** Returns the `host:port` of a target that is one URL or `dns:` name, and any other target unchanged. */
function addressOfTarget(target: string): string {
  if (target.includes(",")) return target;
  const name = /^dns:(?:\/\/\/|(?!\d+$))(.+)/.exec(target)?.[1];
  if (name !== undefined) return /:\d+$/.test(name) ? name : `${name}:443`;
  if (!/^(?:http|ws)s?:\/\//i.test(target) || !URL.canParse(target)) return target;
  const { protocol, hostname, port } = new URL(target);
  return `${hostname}:${port || (protocol === "https:" || protocol === "wss:" ? 443 : 80)}`;
}

/** Returns address and port attributes for `host:port`; only an address for a socket path, list or service name. */
export function addressAttributes(prefix: "server" | "network.peer", address: string): Attributes {
  const [, host, port] = /^(?!unix:)([^,]+):(\d+)$/.exec(address) ?? [];
  if (host === undefined) return { [`${prefix}.address`]: address.replace(/^unix:(?:\/\/(?=\/))?|^\[|\]$/g, "") };
  return { [`${prefix}.address`]: host.replaceAll(/[[\]]/g, ""), [`${prefix}.port`]: Number(port) };
}
