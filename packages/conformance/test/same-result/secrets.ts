import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect, isDeepStrictEqual } from "node:util";
import type { Untyped } from "../support/random-schemas.ts";
import { blank, type Contracts, contractsFromCodecs, errorName, methodName, type Place, places } from "./contracts.ts";
import { type Deployment, deploy, type Handler, serviceOf } from "./deployment.ts";
import { hopsOf, isThirdParty, type Route } from "./routes.ts";
import {
  codecOf,
  drawShapes,
  hasContainer,
  plant,
  type Planted,
  publicMark,
  secretMark,
  type Shape,
  zodOf,
} from "./secret-shapes.ts";
import { contains } from "./wiretap.ts";

const seed = Number(process.env["SEED"] ?? 1);

/** A part of a call, or the stored error of a `once` call. */
type SecretPlace = Place | "onceError";

/**
 * Registers the tests that no planted secret is on the wire or in the reply store, while all else arrives.
 *
 * @param count how many message types are drawn
 */
export async function searchForSecrets(routes: readonly Route[], count: number): Promise<void> {
  const shapes = new Map((await drawShapes(seed, count)).map((shape, i) => [`shape${i}`, shape]));
  const types = Array.from(shapes, ([name, shape]) => {
    const lacksThrift = hasContainer(shape, "any");
    return [name, { zod: zodOf(shape), struct: codecOf(shape), lacksThrift }] as const;
  });
  const contracts = contractsFromCodecs(Object.fromEntries(types));
  for (const kind of ["zod", "struct"] as const) {
    for (const route of routes) {
      const way = hopsOf(route).map(({ name }) => name);
      test(`no secret of a ${kind} contract is sent or stored over ${way.join(", a gateway and ")}`, async () => {
        const hops = hopsOf(route);
        const dropsUnknownFields = hops.every(({ keepsUnknownFields }) => keepsUnknownFields !== true);
        const hasIdl = hops.some(({ encoding }) => encoding !== "native" && encoding !== "json");
        const hasHessian = hops.some(({ encoding }) => encoding === "hessian");
        const faults = await secretFaults(route, contracts[kind], [...shapes.keys()], (type, isRequest) => {
          const shape = shapes.get(type) as Shape;
          // An IDL gives a validator records, and never a `Map`.
          if (kind === "zod" && hasIdl && hasContainer(shape, "map")) return undefined;
          // Hessian identifies the case of a codec's union by its Java class.
          if (kind === "struct" && hasHessian && hasContainer(shape, "union")) return undefined;
          return plant(shape, { kind, isRequest, dropsUnknownFields });
        });
        const first = shapes.get(faults[0]?.split(",")[0] ?? "");
        const report = [`With SEED=${seed}, ${faults.length} faults:`, ...faults.slice(0, 5), JSON.stringify(first)];
        assert.equal(faults.length, 0, report.join("\n"));
      });
    }
  }
}

/**
 * Sends a value of each type in every part of a call, and lists the secrets that were sent or stored, and the values that
 * did not arrive as they must.
 *
 * @param valueOf returns undefined for a value that is not sent
 */
export async function secretFaults(
  route: Route,
  contracts: Contracts,
  types: readonly string[],
  valueOf: (type: string, isRequest: boolean) => Planted | undefined,
): Promise<string[]> {
  const { methods } = serviceOf(route, contracts);
  const deployment = await deploy(route, contracts);
  // A third-party client applies no `toJSON`, and a WebSocket client masks its frames, so the wiretap cannot read them.
  const checksRequests = !isThirdParty(route) && route.scheme !== "ws://";
  const found: string[] = [];
  try {
    for (const type of types) {
      for (const place of [...places, "onceError"] as const) {
        const isRequest = place === "request" || place === "requestItem";
        const declared = place === "onceError" ? "once" : place;
        const isLacking = hopsOf(route).some(({ lacks }) => lacks?.includes(declared));
        if (isLacking || !(methodName(declared, type) in methods) || (isRequest && !checksRequests)) continue;
        const value = valueOf(type, isRequest);
        if (value === undefined) continue;
        const arrived = await send(deployment, place, type, { v: value[0] });
        const faults = faultsOf(route, deployment, place, arrived, { v: value[1] });
        found.push(...faults.map((fault) => `${type}, ${place}: ${fault}`));
      }
    }
  } finally {
    await deployment.close();
  }
  // A leak comes first, since a report shows only a few faults.
  return found.sort((a, b) => Number(b.includes(": a secret")) - Number(a.includes(": a secret")));
}

function faultsOf(
  route: Route,
  { traffic, stored }: Deployment,
  place: SecretPlace,
  arrived: unknown[],
  shown: unknown,
): string[] {
  const wire = place === "request" || place === "requestItem" ? traffic.toServer : traffic.toClient;
  const faults: string[] = [];
  if (contains(wire, secretMark)) faults.push("a secret is on the wire");
  if (contains(stored, secretMark)) faults.push("a secret is in the reply store");
  // A client refuses a request whose real fields make another valid message than its `toJSON`.
  if (wire === traffic.toServer && /toJSON .* hides or changes a field/.test(inspect(arrived))) return faults;
  // The rest shows that the search would see a secret, and that no call passes by failing.
  if (route.client !== "local" && !contains(wire, publicMark)) faults.push("the wiretap cannot read the message");
  if (place.startsWith("once") && !contains(stored, publicMark)) faults.push("nothing was stored");
  // Third-party clients do not read a declared error, and plain JSON has no `Map`.
  for (const message of isThirdParty(route) ? [] : arrived)
    if (!isDeepStrictEqual(message, shown)) faults.push(`the receiver got ${inspect(message, { depth: 8 })}`);
  return faults;
}

let nextKey = 0;

/** Sends a message, and returns what each receiver got: for a `once` call, also its duplicate. */
async function send(deployment: Deployment, place: SecretPlace, type: string, message: unknown): Promise<unknown[]> {
  const { api, handlers, traffic, stored } = deployment;
  const name = methodName(place === "onceError" ? "once" : place, type);
  const received: unknown[] = [];
  const fail: Handler = (_, { error }) => Promise.reject(error(errorName(type), message));
  const byPlace: Record<SecretPlace, Handler> = {
    request: (request) => (received.push(request), blank),
    async requestItem(items) {
      for await (const item of items) received.push(item);
      return blank;
    },
    reply: () => message,
    once: () => message,
    replyItem: () => [message],
    error: fail,
    onceError: fail,
  };
  handlers.set(name, byPlace[place]);
  for (const chunks of [traffic.toServer, traffic.toClient, stored]) chunks.length = 0;
  const options = place.startsWith("once") ? { idempotencyKey: `key-${nextKey++}` } : undefined;
  for (let calls = options === undefined ? 1 : 2; calls > 0; calls--) {
    try {
      if (place === "request" || place === "requestItem") await api[name](place === "request" ? message : [message]);
      else if (place === "replyItem") for await (const item of api[name](blank)) received.push(item);
      else received.push(await api[name](blank, options));
    } catch (error) {
      received.push(((error as Untyped).dataLoss ? undefined : (error as Untyped).data) ?? String(error));
    }
  }
  return received.length === 0 ? ["nothing"] : received;
}
