// Starts a minimal gRPC server with the library that the first argument names, from the .proto file of the second, and prints its port.
const [library, proto = ""] = process.argv.slice(2);
console.log(String(await (library === "pipit" ? pipit() : grpcJs())));

async function pipit(): Promise<number> {
  const [{ bytes, createServer, service, struct, unary }, { grpc }] = await Promise.all([
    import("pipit"),
    import("pipit/grpc"),
  ]);
  const Bytes = struct({ data: bytes });
  const Bench = service("bench.Bench", { bulk: unary(Bytes, Bytes) });
  const server = createServer().handle(Bench, { bulk: (request) => request });
  return (await server.listen({ transport: grpc({ proto }) })).port;
}

async function grpcJs(): Promise<number> {
  const [grpc, { loadSync }] = await Promise.all([import("@grpc/grpc-js"), import("@grpc/proto-loader")]);
  const server = new grpc.Server();
  server.addService(loadSync(proto)["bench.Bench"] as never, {
    bulk: (call: { request: unknown }, reply: (error: null, value: unknown) => void) => reply(null, call.request),
  });
  return new Promise((resolve) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, port) => resolve(port));
  });
}
