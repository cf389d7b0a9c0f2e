// Pipit as a server or a client of a service that only echoes a text, over any protocol; see program.ts.
import * as p from "pipit";
import { variedText } from "../support/varied-text.ts";
import { cycle, job, runSlices } from "./program.ts";

const Text = p.struct({ text: p.string });
const Echo = p.service("Echo", { echo: p.unary(Text, Text) });
const Feed = p.service("Feed", { read: p.serverStream(Text, Text) });
const proto = `syntax = "proto3"; message T { string text = 1; }
  service Echo { rpc Echo (T) returns (T); } service Feed { rpc Read (T) returns (stream T); }`;
const idl = "struct T { 1: string text } service Echo { T echo(1: string text) }";

const transport = await transportOf(job.protocol);
await (job.ports === undefined ? serve() : call(`127.0.0.1:${job.ports[0]}`));

async function transportOf(protocol: typeof job.protocol): Promise<p.Transport> {
  if (protocol === "native") return p.tcp();
  if (protocol === "dubbo") return (await import("pipit/dubbo")).dubbo({ protocol });
  if (protocol === "thrift") {
    const { parseThrift, thrift } = await import("pipit/thrift");
    return thrift({ idl: parseThrift(idl) });
  }
  return (await import("pipit/grpc")).grpc({ proto: (await import("pipit/protobuf")).parseProto(proto) });
}

async function serve(): Promise<void> {
  const server = p.createServer().handle(Echo, { echo: (request) => request });
  const { count = 0 } = job;
  if (job.method === "Watch") {
    server.handle(Feed, {
      async *read(request) {
        for (let i = 0; i < count; i++) yield request;
      },
    });
  }
  console.log(String((await server.listen({ transport })).port));
}

function call(target: string): Promise<never> {
  const client = p.createClient({ target, transport });
  const nextText = cycle(Array.from({ length: 16 }, (_, i) => variedText(i, job.textLength ?? 0)));
  if (job.method === "Watch") {
    const { read } = client.service(Feed);
    return runSlices(async () => {
      for await (const _ of read({ text: nextText() }));
    });
  }
  const { echo } = client.service(Echo);
  return runSlices(() => echo({ text: nextText() }));
}
