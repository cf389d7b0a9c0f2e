// Loads a system with `import` or `require`, starts a server, calls it once, and prints the CPU time in ms.
import { createRequire } from "node:module";
import type * as GrpcJs from "@grpc/grpc-js";
import type * as ProtoLoader from "@grpc/proto-loader";
import type * as Pipit from "pipit";
import type * as PipitGrpc from "pipit/grpc";

const [system, proto = "", loader] = process.argv.slice(2);
const require = createRequire(import.meta.url);
const load = async <T>(name: string): Promise<T> => (loader === "import" ? import(name) : require(name));
const before = process.cpuUsage();
await (system === "Pipit" ? pipit() : grpcJs());
const { user, system: kernel } = process.cpuUsage(before);
console.log(String((user + kernel) / 1000));
process.exit();

async function pipit(): Promise<void> {
  const { bytes, createClient, createServer, service, struct, unary } = await load<typeof Pipit>("pipit");
  const transport = (await load<typeof PipitGrpc>("pipit/grpc")).grpc({ proto });
  const Bytes = struct({ data: bytes });
  const Bench = service("bench.Bench", { bulk: unary(Bytes, Bytes) });
  const server = createServer().handle(Bench, { bulk: (request) => request });
  const { port } = await server.listen({ transport });
  const client = createClient({ target: `127.0.0.1:${port}`, transport });
  await client.service(Bench).bulk({ data: new Uint8Array(9) });
}

async function grpcJs(): Promise<void> {
  const grpc = await load<typeof GrpcJs>("@grpc/grpc-js");
  const definition = (await load<typeof ProtoLoader>("@grpc/proto-loader")).loadSync(proto);
  const { bench } = grpc.loadPackageDefinition(definition);
  const { Bench } = bench as unknown as { Bench: GrpcJs.ServiceClientConstructor };
  const server = new grpc.Server();
  server.addService(Bench.service, {
    bulk: (call: { request: unknown }, reply: (error: null, value: unknown) => void) => reply(null, call.request),
  });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, at) => resolve(at));
  });
  const client = new Bench(`127.0.0.1:${port}`, grpc.credentials.createInsecure());
  await new Promise((resolve, reject) => {
    client["bulk"]?.({ data: new Uint8Array(9) }, (error: Error) => (error ? reject(error) : resolve(undefined)));
  });
}
