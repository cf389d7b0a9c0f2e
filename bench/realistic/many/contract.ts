/** Pipit's contract of the 300 methods, and a client of it. */
import * as p from "pipit";
import type { ZodType } from "zod";
import type { Load } from "../workloads.ts";
import { byMethod, type Fields, states } from "./methods.ts";

type Contract = ReturnType<typeof contractOf>;

/** Imports the generated module at `path`, or declares the same messages with Zod. */
export async function loadContract({ zod }: Load, path: string): Promise<Contract> {
  if (!zod) return ((await import(path)) as { Many: Contract }).Many;
  const { z } = await import("zod");
  const types = {
    text: z.string(),
    id: z.string(),
    count: z.int32(),
    time: z.int(),
    score: z.number(),
    flag: z.boolean(),
    state: z.enum(states),
    tags: z.array(z.string()),
    price: z.object({ currency: z.string(), cents: z.int32() }),
  };
  const shapeOf = (fields: Fields) => Object.fromEntries(fields.map(([name, kind]) => [name, types[kind]]));
  return contractOf(
    (request) => z.object({ page: types.count, ...shapeOf(request) }),
    (row) => z.object({ rows: z.array(z.object(shapeOf(row))), cursor: types.id }),
  );
}

type SchemaOf = (fields: Fields) => ZodType<object, object>;

function contractOf(requestOf: SchemaOf, replyOf: SchemaOf) {
  return p.service(
    "bench.Many",
    byMethod(({ request, row }) => p.unary(requestOf(request), replyOf(row))),
  );
}

/** Returns the transport of a load: gRPC, unless it asks for the native protocol. */
export async function transportOf({ protocol }: Load): Promise<p.Transport> {
  return protocol === "native" ? p.tcp() : (await import("pipit/grpc")).grpc();
}

/** A client with one connection. */
export interface Connection {
  call(id: number, request: object, options: p.CallOptions): PromiseLike<unknown>;
  close(): Promise<void>;
}

/** Makes a client of the server at `port`. */
export function connect(contract: Contract, transport: p.Transport, port: number): Connection {
  const client = p.createClient({ target: `127.0.0.1:${port}`, transport });
  const service = client.service(contract);
  const calls = Object.keys(contract.methods).map((name) => service[name]);
  return {
    call: (id, request, options) => (calls[id] as (typeof service)[string])(request, options),
    close: () => client.close(),
  };
}
