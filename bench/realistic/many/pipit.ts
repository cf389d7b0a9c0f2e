// Pipit as a server or a client of 300 methods; see ../program.ts.
import { readFileSync } from "node:fs";
import * as p from "pipit";
import { cycle, job, type ManyFiles, metadataSource, runSlices } from "../program.ts";
import { type Connection, connect, loadContract, transportOf } from "./contract.ts";
import { byMethod, exchangesOf, methods } from "./methods.ts";

const files = job.many as ManyFiles;
const contract = await loadContract(job, files.contract);
const transport = await transportOf(job);

await (job.ports === undefined ? serve() : call(job.ports[0] as number));

/** The settings for 512 MB in docs/limits.md. */
function containerOptions(): p.ServerOptions {
  const MiB = 1024 * 1024;
  return {
    maxConnections: 9_100,
    maxSubscriptions: 9_100,
    maxConcurrentCalls: 512,
    replyStore: p.memoryReplyStore({ maxBytes: 8 * MiB }),
    limits: { maxMessageBytes: MiB, maxProcessReassemblyBytes: 8 * MiB, maxProcessUnreadBytes: 8 * MiB },
  };
}

async function serve(): Promise<void> {
  const handlers = byMethod((method) => {
    const replies = exchangesOf(method, "names").map(({ reply }) => reply);
    return async (request: object, { metadata }: p.Context) => {
      if (metadata.text("x-request-id") === undefined) throw new Error("The request id is missing");
      await Promise.resolve();
      return replies[(request as { page: number }).page] as object;
    };
  });
  const server = p.createServer(job.container ? containerOptions() : {}).handle(contract, handlers);
  const { port } = await server.listen({ transport, host: "127.0.0.1" });
  console.log(String(port));
}

function call(port: number): Promise<never> {
  const calls = methods.flatMap((method) =>
    exchangesOf(method, "names").map(({ request }) => ({ id: method.id, request })),
  );
  const nextIndex = cycle(JSON.parse(readFileSync(files.order, "utf8")) as number[]);
  const connections = Array.from({ length: job.connections ?? 1 }, () => connect(contract, transport, port));
  const nextMetadata = metadataSource(job.users ?? 1);
  return runSlices((worker) => {
    const { id, request } = calls[nextIndex()] as (typeof calls)[number];
    const connection = connections[worker % connections.length] as Connection;
    return connection.call(id, request, { timeoutMs: 60_000, metadata: nextMetadata() });
  });
}
