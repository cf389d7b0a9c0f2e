// Pipit as a server or a client; see program.ts.
import * as p from "pipit";
import { Bench as Generated, idl, type Query, Small, type SmallInput } from "./bench.gen.ts";
import { chunk, cycle, job, metadataSource, readTls, runRounds } from "./program.ts";
import { makeProfiles, makeRecords } from "./records.ts";

const Echoed = job.zod ? ((await zodSmall()) as typeof Small) : Small;
const echo = p.unary(Echoed, Echoed, job.once ? { idempotency: "once" } : {});
const Bench = job.zod || job.once ? p.service(Generated.name, { ...Generated.methods, echo }, { idl }) : Generated;

let interceptedMs = 0;
const timing = async <Q, R>(request: Q, next: (request: Q) => R): Promise<Awaited<R>> => {
  const startMs = performance.now();
  try {
    return await next(request);
  } finally {
    interceptedMs += performance.now() - startMs;
  }
};

if (job.telemetry !== undefined) (await import("./telemetry.ts")).startSdk(job.telemetry);
await (job.ports === undefined ? serve() : call(job.ports));

async function transportOf(tls: p.TcpOptions["tls"]): Promise<p.Transport> {
  if (job.protocol === "native") return p.tcp({ tls });
  if (job.protocol === "triple") return (await import("pipit/dubbo")).dubbo({ protocol: "triple", tls });
  return (await import("pipit/grpc")).grpc({ tls });
}

async function connect(ports: readonly number[]) {
  const transport = await transportOf(job.tls ? { ca: readTls().cert } : undefined);
  const client = p.createClient({ target: ports.map((port) => `127.0.0.1:${port}`), transport });
  if (job.interceptors) client.use(timing).use(timing);
  return client.service(Bench);
}

async function serve(): Promise<void> {
  const records = makeRecords();
  const backend = job.backend === undefined ? undefined : await connect([job.backend]);
  async function* watch({ count }: Query) {
    for (let i = 0; i < count; i++) yield records[i % records.length] as (typeof records)[number];
  }
  function* watchSync({ count }: Query) {
    for (let i = 0; i < count; i++) yield records[i % records.length] as (typeof records)[number];
  }
  let count = 0;
  const replyStore = job.once ? p.memoryReplyStore({ maxEntries: 1e7, maxBytes: 2 ** 32 }) : undefined;
  const server = p.createServer({ replyStore }).handle(Bench, {
    echo(request, context) {
      if (job.users && context.metadata.text("authorization") === undefined) throw new Error("The token is missing");
      if (job.errors && ++count % 10 === 0) throw new p.RpcError("not_found", "No such profile");
      return backend?.echo(request) ?? request;
    },
    async echoLater(request, { metadata }) {
      if (metadata.text("x-request-id") === undefined) throw new Error("The request id is missing");
      await Promise.resolve();
      return request;
    },
    list: ({ count }) => ({ records: records.slice(0, count) }),
    bulk: (request) => request,
    watch: job.syncGenerator ? watchSync : watch,
    async *download({ count }) {
      for (let i = 0; i < count; i++) yield chunk;
    },
  });
  if (job.interceptors) server.use(timing).use(timing);
  const { port } = await server.listen({ transport: await transportOf(job.tls ? readTls() : undefined) });
  console.log(String(port));
}

async function call(ports: readonly number[]): Promise<void> {
  const bench = await connect(ports);
  const nextMetadata = job.users === undefined ? undefined : metadataSource(job.users);
  const options = (): p.CallOptions => ({
    timeoutMs: 60_000,
    metadata: nextMetadata?.(),
    signal: job.signal ? new AbortController().signal : undefined,
  });
  const nextSmall = cycle<SmallInput>(makeProfiles().map((profile) => ({ profile })));
  const query = { count: job.count ?? 0 };
  if (job.method === "List") await runRounds(() => bench.list(query, options()));
  if (job.method === "EchoLater") await runRounds(() => bench.echoLater(nextSmall(), options()));
  if (job.errors) await runRounds(() => bench.echo(nextSmall(), options()).catch(ignoreNotFound));
  await runRounds(() => bench.echo(nextSmall(), options()));
}

function ignoreNotFound(error: p.RpcError): void {
  if (error.code !== "not_found") throw error;
}

async function zodSmall(): Promise<unknown> {
  const { z } = await import("zod");
  const items = z.array(z.object({ name: z.string(), kind: z.enum(["none", "book", "tool"]) }));
  const numbers = { score: z.number(), weight: z.number(), age: z.int(), serial: z.int() };
  const contact = z.discriminatedUnion("type", [
    z.object({ type: z.literal("nick"), value: z.string() }),
    z.object({ type: z.literal("hidden"), value: z.boolean() }),
  ]);
  return z.object({ profile: z.object({ name: z.string().min(1), active: z.boolean(), ...numbers, contact, items }) });
}
