// Imports the system named in the first argument, starts a server, calls it once, and prints the CPU time in ms.
const [system, proto = ""] = process.argv.slice(2);
const before = process.cpuUsage();
await (system === "Pipit" ? pipit() : grpcJs());
const { user, system: kernel } = process.cpuUsage(before);
console.log(String((user + kernel) / 1000));
process.exit();

async function pipit(): Promise<void> {
  const { bytes, createClient, createServer, service, struct, unary } = await import("pipit");
  const transport = (await import("pipit/grpc")).grpc({ proto });
  const Bytes = struct({ data: bytes });
  const Bench = service("bench.Bench", { bulk: unary(Bytes, Bytes) });
  const server = createServer().handle(Bench, { bulk: (request) => request });
  const { port } = await server.listen({ transport });
  const client = createClient({ target: `127.0.0.1:${port}`, transport });
  await client.service(Bench).bulk({ data: new Uint8Array(9) });
}

async function grpcJs(): Promise<void> {
  const require = (await import("node:module")).createRequire(import.meta.url);
  const grpc = require("@grpc/grpc-js");
  const { Bench } = grpc.loadPackageDefinition(require("@grpc/proto-loader").loadSync(proto)).bench;
  const server = new grpc.Server();
  server.addService(Bench.service, {
    bulk: (call: { request: unknown }, reply: (error: null, value: unknown) => void) => reply(null, call.request),
  });
  const port = await new Promise<number>((resolve) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_: unknown, at: number) => resolve(at));
  });
  const client = new Bench(`127.0.0.1:${port}`, grpc.credentials.createInsecure());
  await new Promise((resolve, reject) => {
    client.bulk({ data: new Uint8Array(9) }, (error: Error) => (error ? reject(error) : resolve(undefined)));
  });
}
