// grpc-js as a server or a client; see program.ts.
import { once } from "node:events";
import { finished } from "node:stream/promises";
import * as grpc from "@grpc/grpc-js";
import { clientOptions, loadDefinitions, serverOptions } from "./grpc-js-setup.ts";
import { chunk, cycle, job, metadataSource, readTls, runSlices } from "./program.ts";
import { makeProtobufjsRequests } from "./protobufjs-requests.ts";
import { makeRecords } from "./records.ts";

type Unary<Request = unknown> = grpc.handleUnaryCall<Request, unknown>;
type Query = { readonly count: number };

const definitions = await loadDefinitions();
const { bench } = grpc.loadPackageDefinition(definitions) as { bench: { Bench: grpc.ServiceClientConstructor } };

if (job.ports === undefined) serve();
else await call(job.ports[0] as number);

function connect(port: number) {
  const credentials = job.tls ? grpc.credentials.createSsl(readTls().cert) : grpc.credentials.createInsecure();
  return new bench.Bench(`127.0.0.1:${port}`, credentials, clientOptions);
}

function serve(): void {
  const records = makeRecords();
  const echo: Unary = ({ request }, reply) => reply(null, request);
  const echoLater: Unary = ({ request, metadata }, reply) => {
    if (metadata.get("x-request-id").length === 0) reply(new Error("The request id is missing"));
    else void Promise.resolve().then(() => reply(null, request));
  };
  const list: Unary<Query> = ({ request }, reply) => reply(null, { records: records.slice(0, request.count) });
  const streamOf = (items: readonly unknown[]) => async (stream: grpc.ServerWritableStream<Query, unknown>) => {
    for (let i = 0; i < stream.request.count; i++) {
      if (!stream.write(items[i % items.length])) await once(stream, "drain");
    }
    stream.end();
  };
  const server = new grpc.Server(serverOptions);
  const streams = { watch: streamOf(records), download: streamOf([chunk]) };
  server.addService(bench.Bench.service, { echo, echoLater, list, bulk: echo, ...streams });
  const tls = job.tls ? readTls() : undefined;
  const credentials = tls
    ? grpc.ServerCredentials.createSsl(null, [{ cert_chain: tls.cert, private_key: tls.key }])
    : grpc.ServerCredentials.createInsecure();
  server.bindAsync("127.0.0.1:0", credentials, (_, port) => console.log(String(port)));
}

function call(port: number): Promise<never> {
  const client = connect(port);
  const send = (client[job.method] as (...args: unknown[]) => grpc.ClientUnaryCall).bind(client);
  if (job.method === "Watch" || job.method === "Download") {
    return runSlices(() => finished((send({ count: job.count }) as grpc.ClientReadableStream<unknown>).resume()));
  }
  const nextMetadata = job.users === undefined ? undefined : metadataSource(job.users);
  const nextRequest = cycle(job.method === "List" ? [{ count: job.count }] : makeProtobufjsRequests());
  return runSlices(
    () =>
      new Promise((resolve, reject) => {
        const metadata = new grpc.Metadata();
        for (const [name, value] of Object.entries(nextMetadata?.() ?? {})) metadata.set(name, value);
        const signal = job.signal ? new AbortController().signal : undefined;
        const cancel = (): void => running.cancel();
        const deadline = Date.now() + 60_000;
        const running = send(nextRequest(), metadata, { deadline }, (error: Error, reply: unknown) => {
          signal?.removeEventListener("abort", cancel);
          if (error) reject(error);
          else resolve(reply);
        });
        signal?.addEventListener("abort", cancel);
      }),
  );
}
