import { type Interceptor, type InterceptorReply, type InterceptorRequest, type Next, RpcError } from "pipit";
import type { Environment } from "./environment.ts";
import type { Behavior } from "./scenario.ts";

type Behave = (request: InterceptorRequest, send: Next, environment: Environment) => Promise<InterceptorReply>;

const ignore = (): void => undefined;

const behaviors: Readonly<Record<Behavior, Behave>> = {
  retries: (request, send, environment) => send(request).catch(() => environment.pause().then(() => send(request))),
  "limits each try"(request, send, environment) {
    const firstTry = new AbortController();
    void environment.pause().then(() => firstTry.abort());
    return send({ ...request, signal: firstTry.signal }).catch(() => send(request));
  },
  async hedges(request, send, environment) {
    const tries = [send(request), environment.pause().then(() => send(request))];
    return Promise.any(tries).catch(({ errors }: AggregateError) => Promise.reject(errors[1]));
  },
  async "sends again after a reply"(request, send, environment) {
    const reply = await send(request);
    environment
      .pause()
      .then(() => send(request))
      .catch(ignore);
    return reply;
  },
  waits: (request, send, environment) => environment.pause().then(() => send(request)),
  "times out": (request, send, environment) =>
    Promise.race([send(request), environment.pause().then(() => Promise.reject(tooSlow()))]),
  /** Gives up waiting for a token, which then arrives. */
  "sends after its failure": (request, send, environment) =>
    Promise.race([
      environment.pause().then(() => send(request)),
      environment.pause().then(() => Promise.reject(tooSlow())),
    ]),
  maps(request, send) {
    if (!request.streaming) return send(request);
    return send({ ...request, messages: concat([], request.messages) });
  },
  /** Reads the first item, as for a header, and passes all items on. */
  async peeks(request, send) {
    if (!request.streaming) return send(request);
    const iterator = request.messages[Symbol.asyncIterator]();
    const first = await iterator.next();
    const rest = { [Symbol.asyncIterator]: () => iterator };
    return send({ ...request, messages: concat(first.done === true ? [] : [first.value], rest) });
  },
};

/** A client's interceptor. It passes the calls that only open connections straight on. */
export function interceptorOf(behavior: Behavior, environment: Environment): Interceptor {
  return (request, next) => {
    if (request.method.name === "ping") return next(request);
    const send: Next = async (passed) => {
      environment.log(`call ${request.metadata.text("x-call")}: the interceptor that ${behavior} calls next`);
      return readAhead(await next(passed));
    };
    return behaviors[behavior](request, send, environment);
  };
}

/** Reads a whole stream of replies, so that an interceptor sees its failure, as it sees that of a single reply. */
async function readAhead(reply: InterceptorReply): Promise<InterceptorReply> {
  if (!reply.streaming) return reply;
  const items: unknown[] = [];
  for await (const item of reply.messages) items.push(item);
  return { ...reply, messages: concat(items, []) };
}

async function* concat(first: Iterable<unknown>, rest: Iterable<unknown> | AsyncIterable<unknown>): AsyncGenerator {
  yield* first;
  yield* rest;
}

function tooSlow(): RpcError {
  return new RpcError("unavailable", "Too slow");
}
