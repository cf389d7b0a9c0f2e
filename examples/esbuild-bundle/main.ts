import { createClient, createServer, shutdownOnSignals, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { Greeter } from "./greeter.gen.ts";

const port = process.env.PORT ?? 50051;
const [name] = process.argv.slice(2);

if (name === undefined) {
  const server = createServer().handle(Greeter, {
    sayHello: ({ name }) => ({ message: `Hello, ${name}!` }),
  });
  // The native protocol and gRPC share the port.
  const address = await server.listen({ port, transport: [tcp(), grpc()] });
  shutdownOnSignals(server);
  console.log(`Listening on port ${address.port}`);
} else {
  const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc() });
  console.log((await client.service(Greeter).sayHello({ name })).message);
  await client.close();
}
