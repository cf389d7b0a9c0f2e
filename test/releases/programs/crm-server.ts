// Serves a version of the contract on a port, and ends on SIGTERM. Arguments: "older" or "newer", port.
import { createServer, shutdownOnSignals } from "pipit";
import { crm } from "./crm.ts";

const [version = "", port = "0"] = process.argv.slice(2);
const contract = crm(version);
const server = createServer();
server.handle(
  contract,
  Object.fromEntries(Object.keys(contract.methods).map((name) => [name, (it: unknown) => it])) as never,
);
const { port: bound } = await server.listen({ port: Number(port) });
shutdownOnSignals(server);
console.log(JSON.stringify(bound));
