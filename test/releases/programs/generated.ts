// Serves or calls a method of a generated module for each line of input, which is a `GeneratedCommand`.
import { createInterface } from "node:readline";
import { createClient, createServer, type Service, tcp } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { thrift } from "pipit/thrift";

export interface GeneratedCommand {
  /** The file URL of the module. */
  readonly module: string;
  readonly protocol: keyof typeof transports;
  readonly service: string;
  /** A method whose reply has the type of its request. */
  readonly method: string;
  /** Without a target, starts a server that echoes the request, and prints its address. */
  readonly target?: string;
  readonly request?: unknown;
}

const transports = { native: tcp, grpc, thrift, dubbo, triple: () => dubbo({ protocol: "triple" }) };

async function run({ module, protocol, service, method, target, request }: GeneratedCommand): Promise<unknown> {
  const contract = ((await import(module)) as Record<string, Service>)[service] as Service;
  const transport = transports[protocol]();
  if (target === undefined) {
    const server = createServer().handle(contract, { [method]: (value: unknown) => value } as never);
    return `127.0.0.1:${(await server.listen({ transport })).port}`;
  }
  await using client = createClient({ target, transport });
  return await client.call(contract.methods[method] as never, ...([request] as never));
}

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const result = await run(JSON.parse(line) as GeneratedCommand).catch((error: unknown) => ({ thrown: String(error) }));
  console.log(JSON.stringify(result));
}
