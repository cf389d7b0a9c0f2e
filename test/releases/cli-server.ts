// Serves cli-contracts.ts over the native protocol and HTTP, with reflection. Prints the addresses.
import { createServer, Reflection } from "pipit";
import { http } from "pipit/http";
import { Calendar } from "./cli-contracts.ts";

export type Addresses = Readonly<Record<"native" | "http", string>>;

const server = createServer({ reflection: true }).handle(Calendar, {
  ofCodec: ({ day }) => String(day.getUTCFullYear()),
  ofZod: ({ name }) => `Hello, ${name}`,
  ofZodDate: ({ day }) => String(day.getUTCFullYear()),
});
const native = await server.listen({ host: "127.0.0.1" });
const web = await server.listen({ host: "127.0.0.1", transport: http({ services: [Calendar, Reflection] }) });
const addresses: Addresses = { native: `127.0.0.1:${native.port}`, http: `http://127.0.0.1:${web.port}` };
console.log(JSON.stringify(addresses));
