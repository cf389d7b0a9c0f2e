// `npm run bench -- startup [OPTIONS]`: the CPU time of a server's process until it has answered its first call, beside tRPC, Connect and
// grpc-js. README.md has the options.
import assert from "node:assert/strict";
import { join } from "node:path";
import { createClient } from "pipit";
import { grpc } from "pipit/grpc";
import { samples } from "./http/messages.ts";
import { startServer } from "./http/programs.ts";
import type { SystemName } from "./http/server.ts";
import { Bench } from "./realistic/bench.gen.ts";
import { protoPath } from "./realistic/install.ts";
import { runTables } from "./support/command.ts";
import type { Side } from "./support/compare.ts";
import { nodePrograms } from "./support/node-programs.ts";
import { nodeFlags } from "./support/options.ts";
import { moveToClientCore, type Program, startProgram } from "./support/processes.ts";
import { versionsOf } from "./support/version.ts";

const programsOf = nodePrograms("startup", ["grpc-server.ts"]);
const once = { warmUp: 0, slice: 1, slices: 1 };
const jsonSides = {
  "Pipit, with a `struct`": jsonSide("pipit-struct"),
  "Pipit, with Zod": jsonSide("pipit-zod"),
  "node:http": jsonSide("node"),
  tRPC: jsonSide("trpc"),
  Connect: jsonSide("connect"),
};

moveToClientCore();
await runTables({
  startup: {
    rows: {
      json: { ...once, title: "JSON", sides: jsonSides },
      grpc: { ...once, title: "gRPC", sides: { Pipit: grpcSide("pipit"), "grpc-js": grpcSide("grpc-js") } },
    },
    versions: () =>
      versionsOf("@trpc/server", "zod", "@connectrpc/connect-node", "@grpc/grpc-js", "@grpc/proto-loader"),
    rounds: 9,
  },
});

function jsonSide(system: SystemName): Side {
  const { request, reply } = samples.hello;
  return coldSide(
    (checkout) => startServer("server", [system], checkout),
    async (port) => {
      const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) };
      const response = await fetch(`http://127.0.0.1:${port}/bench.Bench/hello`, init);
      assert.deepEqual(await response.json(), system === "trpc" ? { result: { data: reply } } : reply);
    },
  );
}

function grpcSide(library: string): Side {
  return coldSide(
    (checkout) =>
      startProgram("server", [
        process.execPath,
        ...nodeFlags,
        join(programsOf(checkout), "grpc-server.mjs"),
        library,
        protoPath,
      ]),
    async (port) => {
      const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc() });
      const { data } = await client.service(Bench).bulk({ data: Uint8Array.of(1, 2, 3) });
      assert.deepEqual([...data], [1, 2, 3]);
      await client.close();
    },
  );
}

/** A side whose only slice starts its server and calls it once. */
function coldSide(start: (checkout?: string) => Promise<Program>, call: (port: number) => Promise<void>): Side {
  return async (checkout) => {
    let server: Program | undefined;
    return {
      async run() {
        server = await start(checkout);
        await call(server.port);
      },
      cpuUs: () => server?.cpuUs() ?? 0,
      peakMiB: () => server?.peakMiB() ?? 0,
      stop: () => server?.stop(),
    };
  };
}
