import { isDeepStrictEqual } from "node:util";
import type { Code } from "pipit";
import { between, seededRandom } from "@pipit/simulation";
import { type Contracts, methodName, type Place, places } from "./contracts.ts";
import { type SizeLimits, serviceOf } from "./deployment.ts";
import { fieldTypes, messageOf, type TypeName, typeNames } from "./field-types.ts";
import { hopsOf, type Route } from "./routes.ts";
import { asPlainJson } from "./third-party-clients.ts";
import { type ValueName, valuesOf } from "./values.ts";

/** One message in one place of a call. */
export interface Case {
  readonly place: Place;
  readonly type: TypeName;
  /** The name of the field's value, or a description of the whole message. */
  readonly value: ValueName | WholeMessage | "oversized";
  readonly message: unknown;
  /** The value of the message's undeclared field. Each case has its own, since a late datagram may repeat an earlier one. */
  readonly secret?: string;
  /** The code of the declared error. Default: Pipit's. */
  readonly code?: Code;
  /** Cases with the same object share a server and a client. */
  readonly limits?: SizeLimits;
}

const wholeMessages = { noMessage: undefined, nullMessage: null, listMessage: [] };
type WholeMessage = keyof typeof wholeMessages | "extraField";

/** The values with an undeclared secret that each run sends in every place. */
const entities: ReadonlySet<ValueName> = new Set(["row", "entity", "masked", "getter", "renaming"]);

/**
 * Returns the cases of a run. A full run sends every value as every type in a request and in a reply, and the likely
 * values in the other places. Each run has the likely requests and replies, and the entities in every place.
 *
 * @param percent the size of the random sample of the other cases
 */
export function valueCases(seed: number, percent: number): Case[] {
  const random = seededRandom(seed);
  const valueNames = Object.keys(valuesOf(seed, "")) as ValueName[];
  const cases: Case[] = [];
  const nextSecret = (): string => `secret-${cases.length}-password-hash`;
  for (const place of places) {
    const isDirect = place === "request" || place === "reply";
    for (const type of typeNames) {
      for (const value of valueNames) {
        const isLikely = fieldTypes[type].likely.includes(value);
        const isInEachRun = isLikely && (isDirect || (type === "user" && entities.has(value)));
        const isSampled = (isLikely || isDirect) && between(random, 1, 100) <= percent;
        if (!isInEachRun && !isSampled) continue;
        const secret = nextSecret();
        cases.push({ place, type, value, message: messageOf(type, valuesOf(seed, secret)[value]), secret });
      }
    }
    const secret = nextSecret();
    cases.push({ place, type: "optional", value: "extraField", message: { v: "a", passwordHash: secret }, secret });
    if (!isDirect) continue;
    for (const [value, message] of Object.entries(wholeMessages) as [WholeMessage, unknown][])
      cases.push({ place, type: "optional", value, message });
  }
  return cases;
}

const limitBytes = 2000;
const [send, receive] = [{ maxSendMessageBytes: limitBytes }, { maxReceiveMessageBytes: limitBytes }];
const defaultLimits: SizeLimits = {};
const requests: readonly Place[] = ["request", "requestItem"];
const replies: readonly Place[] = ["reply", "replyItem", "once"];

/** Messages above each end's limits, and errors whose data is above that of some protocols. */
export const oversizedCases: readonly Case[] = [
  ...oversized(requests, { client: send }),
  ...oversized(requests, { server: receive }),
  ...oversized(replies, { server: send }),
  ...oversized(replies, { client: receive }),
  ...oversized(["error"], defaultLimits, 30_000),
  ...oversized(["error"], defaultLimits, 300_000),
];

/** Errors above each end's message size limit, and above the 1 MiB that `http()` always accepts for an error. */
export const errorsAboveMessageLimit: readonly Case[] = [
  ...oversized(["error"], { server: send }, 1_100_000),
  ...oversized(["error"], { client: receive }, 1_100_000),
];

/** @param length the default is more than one read of a socket returns, so that the message arrives in parts */
function oversized(somePlaces: readonly Place[], limits: SizeLimits, length = 70_000): Case[] {
  const message = { v: "x".repeat(length) };
  // A client retries this code, unless it can tell that the error is declared.
  const code = "unavailable";
  return somePlaces.map((place) => ({ place, type: "text", value: "oversized", message, limits, code }));
}

/** Whether a route can make the call of a case. */
export function canCarry(route: Route, contracts: Contracts, { place, type, message, limits }: Case): boolean {
  if (hopsOf(route).some(({ lacks }) => lacks?.includes(place))) return false;
  if (!(methodName(place, type) in serviceOf(route, contracts).methods)) return false;
  // Only `createClient` has size limits.
  if (limits?.client !== undefined && typeof route.client === "string") return false;
  return route.client !== "plain JSON" || place !== "request" || isJson(message);
}

function isJson(message: unknown): boolean {
  return message !== undefined && isDeepStrictEqual(JSON.parse(JSON.stringify(asPlainJson(message))), message);
}

/** Describes a case in a failed assertion. */
export function nameOf({ place, type, value, message, limits }: Case): string {
  const size = value === "oversized" ? ` (${JSON.stringify(message).length} bytes, ${JSON.stringify(limits)})` : "";
  return `${value}${size} as ${type} in ${place}`;
}
