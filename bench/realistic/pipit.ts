// Pipit as a server or a client; see program.ts.
import * as p from "pipit";
import { grpc } from "pipit/grpc";
import { Bench, type Query, type SmallInput } from "./bench.gen.ts";
import { chunk, cycle, job, metadataSource, readTls, runSlices } from "./program.ts";
import { makeProfiles, makeRecords } from "./records.ts";

await (job.ports === undefined ? serve() : call(job.ports[0] as number));

async function serve(): Promise<void> {
  const records = makeRecords();
  async function* watch({ count }: Query) {
    for (let i = 0; i < count; i++) yield records[i % records.length] as (typeof records)[number];
  }
  function* watchSync({ count }: Query) {
    for (let i = 0; i < count; i++) yield records[i % records.length] as (typeof records)[number];
  }
  const server = p.createServer().handle(Bench, {
    echo: (request) => request,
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
  const { port } = await server.listen({ transport: grpc({ tls: job.tls ? readTls() : undefined }) });
  console.log(String(port));
}

async function call(port: number): Promise<void> {
  const bench = p.createClient({ target: `127.0.0.1:${port}`, transport: grpc() }).service(Bench);
  const nextMetadata = job.users === undefined ? undefined : metadataSource(job.users);
  const options = (): p.CallOptions => ({
    timeoutMs: 60_000,
    metadata: nextMetadata?.(),
    signal: job.signal ? new AbortController().signal : undefined,
  });
  const nextSmall = cycle<SmallInput>(makeProfiles().map((profile) => ({ profile })));
  const query = { count: job.count ?? 0 };
  if (job.method === "List") await runSlices(() => bench.list(query, options()));
  await runSlices(() => bench.echoLater(nextSmall(), options()));
}
