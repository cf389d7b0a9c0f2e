// Connects, calls one method of a generated module, and prints the main thread's CPU time for that call in ms.
// The health check that opens the connection has run the .proto parser once before.
import { readFileSync } from "node:fs";
import { createClient, Health, type UntypedService } from "pipit";
import { grpc } from "pipit/grpc";

const [module = "", port, method = ""] = process.argv.slice(2);
const { WorkflowService } = (await import(module)) as { WorkflowService: UntypedService };
const cpuMs = (): number => Number.parseInt(readFileSync("/proc/thread-self/schedstat", "utf8"), 10) / 1e6;

const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc() });
await client.service(Health).check({});
const startMs = cpuMs();
await client.service(WorkflowService)[method]?.({});
console.log(String(cpuMs() - startMs));
await client.close();
