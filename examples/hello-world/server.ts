import { createServer, shutdownOnSignals } from "pipit";
import { Greeter } from "./contract.ts";

const server = createServer().handle(Greeter, {
  sayHello: ({ name }) => ({ message: `Hello, ${name}!` }),
});
const { port } = await server.listen({ port: process.env.PORT ?? 50051 });
shutdownOnSignals(server);
console.log(`Listening on port ${port}`);
