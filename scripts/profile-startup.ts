// Updates scripts/support/startup-profile.txt: runs the built `pipit` up to its first reply, once per protocol, and
// lists the functions of each chunk that ran in every process that loaded it. Build before and after.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseAst } from "rolldown/parseAst";
import { root } from "./support/repository.ts";
import { saveStartupFunctions } from "./support/startup-profile.ts";

const proto = `syntax = "proto3";
package greeting;
// A comment.
message Text { string text = 1; }
service Greeter { rpc Greet (Text) returns (Text); }`;

const program = (transport: string): string => `
import { createClient, createServer, service, string, struct, tcp, unary } from "pipit";
const transport = ${transport};
const Text = struct({ text: string });
const Greeter = service("greeting.Greeter", { greet: unary(Text, Text) });
const { port } = await createServer().handle(Greeter, { greet: (request) => request }).listen({ transport });
await createClient({ target: "127.0.0.1:" + port, transport }).service(Greeter).greet({ text: "Hello" });
process.exit();`;

const folder = mkdtempSync(join(tmpdir(), "pipit-startup-"));
try {
  const protoFile = join(folder, "greeting.proto");
  writeFileSync(protoFile, proto);
  const transports = ["tcp()", `(await import("pipit/grpc")).grpc({ proto: ${JSON.stringify(protoFile)} })`];
  const byChunk = new Map<string, string[]>();
  for (const script of transports.flatMap((transport) => coverageOf(program(transport)))) {
    const chunk = /\/chunks\/(.+)-.{8}\.cjs$/.exec(script.url)?.[1];
    if (chunk === undefined) continue;
    const ran = new Set(script.functions.filter(({ ranges }) => ranges[0]?.count).map((one) => one.functionName));
    const candidates = byChunk.get(chunk) ?? topLevelFunctions(script.url);
    byChunk.set(
      chunk,
      candidates.filter((name) => ran.has(name)),
    );
  }
  saveStartupFunctions(byChunk);
} finally {
  rmSync(folder, { recursive: true });
}

function coverageOf(code: string): Profiler.ScriptCoverage[] {
  const output = mkdtempSync(join(folder, "coverage-"));
  const env = { ...process.env, NODE_V8_COVERAGE: output };
  execFileSync(process.execPath, ["--input-type=module", "--eval", code], { cwd: root, env, timeout: 60_000 });
  const read = (name: string): unknown => JSON.parse(readFileSync(join(output, name), "utf8"));
  return readdirSync(output).flatMap((name) => (read(name) as Profiler.TakePreciseCoverageReturnType).result);
}

/** The functions that a chunk declares, including those that the last profile has turned into constants. */
function topLevelFunctions(url: string): string[] {
  return parseAst(readFileSync(fileURLToPath(url), "utf8")).body.flatMap((node) => {
    if (node.type === "FunctionDeclaration") return node.id?.name ?? [];
    if (node.type !== "VariableDeclaration") return [];
    return node.declarations.flatMap(({ id, init }) =>
      id.type === "Identifier" && init?.type === "FunctionExpression" ? id.name : [],
    );
  });
}
