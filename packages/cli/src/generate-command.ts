/** The `pipit generate` command: it writes a TypeScript module from IDL files, or checks that one is up to date. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { decodeText } from "@pipit/idl/internal";
import { type CommandOptions, UsageError } from "./command-line.ts";
import type { ImportOptions } from "./idl/contract-writer.ts";
import { generateJava } from "./idl/java/generate-java.ts";
import { isClassPath } from "./idl/java/java-services.ts";
import { generateProto } from "./idl/proto/generate-proto.ts";
import { generateThrift } from "./idl/thrift/generate-thrift.ts";
import { readIfThere } from "./node-files.ts";
import type { Terminal } from "./terminal.ts";

/** Returns the source of the module for the given files. */
export function generateModule(inputs: readonly string[], options: ImportOptions): string {
  if (inputs.some(isClassPath)) return generateJava(inputs, options);
  // Protobuf takes any other file, because descriptor sets have no fixed extension.
  const generate = /\.thrift$/i.test(inputs[0] as string) ? generateThrift : generateProto;
  return generate(inputs, readIfThere, options);
}

/** Writes a module to `--out`, or prints it. With `--check`, only returns whether the file is up to date. */
export async function writeModule(text: string, { out, check }: CommandOptions, terminal: Terminal): Promise<boolean> {
  if (out === undefined) {
    await terminal.print(text);
    return true;
  }
  if (existsSync(`${out}/`) || /\.(?:proto|thrift|jar)$/i.test(out)) {
    throw new UsageError(`--out takes the TypeScript file to write, such as src/api.gen.ts, got ${out}`);
  }
  const old = readIfThere(out);
  // Git may check the file out with CRLF line endings.
  const isSame = old !== undefined && decodeText(old).replaceAll("\r\n", "\n") === `${text}\n`;
  if (check && !isSame) {
    terminal.printError(`${out} ${old ? "is out of date" : "does not exist"}. Run the same command without --check`);
    return false;
  }
  if (!isSame) {
    mkdirSync(dirname(out), { recursive: true });
    writeFileSync(out, `${text}\n`);
  }
  await terminal.print(`${out} ${isSame ? "is up to date" : "was written"}`);
  return true;
}
