/*
 * Finds the calls whose nested calls wait for memory in this process, where the calls themselves may be holding it.
 * A nested call that only takes long, here or elsewhere, is no sign of a deadlock.
 *
 * Protocols do not say which nested call a request belongs to, so the graph's nodes are handlers: a method of a server.
 *
 * Tested in test/stress/memory/nested-calls.test.ts.
 */
import { leadsToServer, type WaitingRequest } from "@pipit/connection/internal";
import type { Method } from "@pipit/core";
import { getOrInsert, methodPath, type NestedCall } from "@pipit/core/internal";
import type { ServerCall } from "../server-call.ts";

type Server = WaitingRequest["server"];

interface Handler {
  readonly server: Server;
  /** Whether a request for the handler waits for memory. */
  hasWaiting: boolean;
  /** The handler's running calls that hold memory. */
  readonly running: ServerCall[];
  isBlocked: boolean | undefined;
}

/** Stands for all methods of a server, if a request waits on a paused connection, where its method is not known. */
const anyMethod = "*";

/** A snapshot of which calls wait for which handlers. */
export class WaitGraph {
  /** The handlers by server and method path. */
  readonly #servers = new Map<Server, Map<string, Handler>>();
  /** The handlers that each call has invoked without a connection, as through `createLocalClient`, by its context. */
  readonly #localCallees = new Map<object, Handler[]>();

  constructor(waiting: Iterable<WaitingRequest>, running: Iterable<ServerCall>) {
    for (const request of waiting) this.#add(request).hasWaiting = true;
    for (const call of running) this.#add(requestOf(call)).running.push(call);
  }

  /** Whether one of the call's nested calls waits for memory in this process, directly or through further calls. */
  waitsForMemory(call: ServerCall): boolean {
    for (const handler of this.#calleesOf(call)) if (this.#isBlocked(handler)) return true;
    return false;
  }

  /** A handler is not blocked while one of its calls works: that call will end, and leave its memory to the next. */
  #isBlocked(handler: Handler): boolean {
    if (handler.isBlocked !== undefined) return handler.isBlocked;
    // Set first, as the answer for handlers that call each other.
    handler.isBlocked = handler.hasWaiting || this.#handlerOf(handler.server, undefined).hasWaiting;
    if (handler.running.length > 0) handler.isBlocked = handler.running.every((call) => this.waitsForMemory(call));
    return handler.isBlocked;
  }

  *#calleesOf(call: ServerCall): Generator<Handler> {
    yield* this.#localCallees.get(call.context) ?? [];
    for (const dependent of call.dependents) {
      const { destination } = dependent as NestedCall;
      if (destination === undefined) continue;
      for (const server of this.#servers.keys()) {
        if (server !== undefined && leadsToServer(destination.connection, server))
          yield this.#handlerOf(server, destination.method);
      }
    }
  }

  #add({ server, method, parent }: WaitingRequest): Handler {
    const handler = this.#handlerOf(server, method);
    if (parent !== undefined) getOrInsert(this.#localCallees, parent, () => []).push(handler);
    return handler;
  }

  #handlerOf(server: Server, method: Method | undefined): Handler {
    const handlers = getOrInsert(this.#servers, server, () => new Map<string, Handler>());
    const path = method === undefined ? anyMethod : methodPath(method);
    return getOrInsert(handlers, path, () => ({ server, hasWaiting: false, running: [], isBlocked: undefined }));
  }
}

/** Describes a call that the server has received in the terms of a request that it has not. */
export function requestOf({ method, incoming }: ServerCall): WaitingRequest {
  const { memory } = incoming.source;
  return { server: memory?.server, method, parent: memory?.parent };
}
