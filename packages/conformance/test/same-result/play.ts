import type { Untyped } from "../support/random-schemas.ts";
import type { Case } from "./cases.ts";
import { blank, errorName, methodName, type Place } from "./contracts.ts";
import type { Deployment, Handler } from "./deployment.ts";
import { contains } from "./wiretap.ts";

/** The end of one call. */
export interface Result {
  /** Whether the message reached the handler or the caller, as a message or as the declared error's data. */
  readonly arrived: boolean;
  /** The message as it arrived. */
  readonly value?: Untyped;
  /** The error's code, if the call failed. */
  readonly code?: string;
  readonly handled?: string;
}

/** All that a case has shown. */
export interface Outcome extends Result {
  /** How often the handler received or sent the message. */
  readonly runs: number;
  /** The results of a `once` call's duplicates: over the same route, and over the native protocol. */
  readonly duplicates?: readonly [Result, Result];
  /** Whether the bytes to the server, and those to the client, had the undeclared field's value. */
  readonly secretInRequest: boolean;
  readonly secretInReply: boolean;
}

let nextKey = 0;

/** Makes the call of a case, and reports what the handler, the caller and the wiretap saw. */
export async function play(deployment: Deployment, { place, type, message, secret, code }: Case): Promise<Outcome> {
  const { api, nativeApi, traffic } = deployment;
  const name = methodName(place, type);
  let runs = 0;
  let received: unknown;

  function receive(request: unknown): unknown {
    runs++;
    received = request;
    return blank;
  }
  function send(): unknown {
    runs++;
    return message;
  }
  const handlers: Record<Place, Handler> = {
    request: receive,
    reply: send,
    error: (_, { error }) => Promise.reject(error(errorName(type), send(), { code })),
    // The handler of an earlier call that its client has given up may start only now. It gets no item, and does not count.
    requestItem: async (items) => receive(await last(items)),
    replyItem: () => [send()],
    once: send,
  };
  /** Each resolves with the message as it arrived. */
  const calls: Record<Place, (client: Untyped) => Promise<unknown>> = {
    request: (client) => client[name](message).then(() => received),
    reply: (client) => client[name](blank),
    error: (client) => client[name](blank),
    requestItem: (client) => client[name]([message]).then(() => received),
    replyItem: (client) => last(client[name](blank)),
    once: (client) => client[name](blank, { idempotencyKey: `key-${nextKey}` }),
  };

  const call = calls[place];
  deployment.handlers.set(name, handlers[place]);
  nextKey++;
  traffic.toServer.length = 0;
  traffic.toClient.length = 0;
  const result = await resultOf(call(api), type !== "nothing");
  const duplicates = place === "once" && ([await resultOf(call(api)), await resultOf(call(nativeApi))] as const);
  return {
    ...result,
    ...(duplicates && { duplicates }),
    runs,
    secretInRequest: secret !== undefined && contains(traffic.toServer, secret),
    secretInReply: secret !== undefined && contains(traffic.toClient, secret),
  };
}

/** @param hasData whether a declared error was thrown with data, which must then arrive too */
async function resultOf(call: Promise<unknown>, hasData = true): Promise<Result> {
  try {
    return { arrived: true, value: await call };
  } catch (thrown) {
    const { code, handled, error, dataLoss } = thrown as Untyped;
    if (typeof code !== "string") throw thrown;
    const data = dataLoss === undefined ? (thrown as Untyped).data : undefined;
    return { arrived: error !== undefined && (data !== undefined || !hasData), value: data, code, handled };
  }
}

async function last(items: AsyncIterable<unknown>): Promise<unknown> {
  let item: unknown;
  for await (item of items);
  return item;
}
