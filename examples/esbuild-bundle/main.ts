import { createClient, createServer, service, shutdownOnSignals, string, struct, tcp, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import protoText from "./greeter.proto";

const Greeter = service("helloworld.Greeter", {
  sayHello: unary(struct({ name: string }), struct({ message: string })),
});
const proto = parseProto(protoText);
const port = process.env.PORT ?? 50051;
const [name] = process.argv.slice(2);

if (name === undefined) {
  const server = createServer().handle(Greeter, { sayHello: ({ name }) => ({ message: `Hello, ${name}!` }) });
  // The native protocol and gRPC share the port.
  const address = await server.listen({ port, transport: [tcp(), grpc({ proto })] });
  shutdownOnSignals(server);
  console.log(`Listening on port ${address.port}`);
} else {
  const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }) });
  console.log((await client.service(Greeter).sayHello({ name })).message);
  await client.close();
}
