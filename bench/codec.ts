// `npm run bench -- codec [TABLE…] [OPTIONS]`: the CPU time to encode and decode a message. README.md has the options.
//
// - `native`: the native codec, beside msgpackr, cbor-x, avsc, bebop, protobufjs and JSON.
// - `protobuf`: Protobuf, beside protobufjs.
import { join } from "node:path";
import { type DataSet, dataSets } from "./codec/data-sets.ts";
import type { Job } from "./codec/program.ts";
import { messages } from "./codec/protobuf-messages.ts";
import { type Row, runTables } from "./support/command.ts";
import type { Side } from "./support/compare.ts";
import { nodePrograms } from "./support/node-programs.ts";
import { nodeFlags } from "./support/options.ts";
import { startProgram } from "./support/processes.ts";
import { versionsOf } from "./support/version.ts";

const programsOf = nodePrograms("codec", ["program.ts"]);
const rivals = ["msgpackr", "msgpackr with bundled strings", "cbor-x", "avsc", "bebop", "protobufjs", "JSON"];

await runTables({
  native: {
    rows: rowsOf("native", dataSets, rivals),
    versions: () => versionsOf("msgpackr", "cbor-x", "avsc", "bebop", "protobufjs"),
    rounds: 4,
  },
  protobuf: { rows: rowsOf("protobuf", messages, ["protobufjs"]), versions: () => versionsOf("protobufjs"), rounds: 4 },
});

function rowsOf(
  format: Job["format"],
  all: readonly Pick<DataSet, "name" | "title" | "slice" | "without">[],
  libraries: readonly string[],
): Record<string, Row> {
  const rows = all.flatMap(({ name, title, slice, without = [] }) =>
    (["encode", "decode"] as const).map((operation): [string, Row] => {
      const sideOf = (library: string, copy: boolean): Side => {
        const job = JSON.stringify({ format, message: name, operation, library, copy } satisfies Job);
        return async (checkout) => {
          const program = await startProgram("server", [
            process.execPath,
            ...nodeFlags,
            join(programsOf(checkout), "program.mjs"),
            job,
          ]);
          return { ...program, verify: async () => void (await program.ask("verify")) };
        };
      };
      const sides = {
        Pipit: sideOf("Pipit", true),
        ...(operation === "encode" && { "Pipit, with `copy: false`": sideOf("Pipit", false) }),
        ...Object.fromEntries(
          libraries.filter((library) => !without.includes(library)).map((library) => [library, sideOf(library, false)]),
        ),
      };
      return [`${operation}-${name}`, { title: `${operation} ${title}`, warmUp: slice * 20, slice, slices: 6, sides }];
    }),
  );
  return Object.fromEntries(rows);
}
