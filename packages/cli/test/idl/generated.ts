/** Helpers for tests of `pipit generate`. */
import assert from "node:assert/strict";
import type { EmbeddedIdl, UntypedService } from "@pipit/core";
import type { Proto, ProtoField } from "@pipit/protobuf";
import { embeddedProto } from "@pipit/protobuf/internal";
import { importModule } from "../../src/contracts/import-module.ts";
import { runCommand } from "../../src/run-command.ts";

/** Runs a command line. */
export async function pipit(...args: readonly string[]): Promise<{ code: number; out: string; errors: string }> {
  const [out, errors]: [string[], string[]] = [[], []];
  const code = await runCommand(args, {
    print: async (line) => void out.push(line),
    printError: (line) => void errors.push(line),
    inputText: async () => "",
    async *inputLines() {},
    version: () => "1.2.3",
    pause: async () => undefined,
    environment: {},
  });
  return { code, out: out.join("\n"), errors: errors.join("\n") };
}

/** The exports of a generated module, of which `Name` are services. */
export type Generated<Name extends string> = Record<Name, UntypedService> & { readonly idl: EmbeddedIdl };

/** Generates the module `out`, which must be a new file in a `modulesFolder`, and imports it. */
export async function generated<Name extends string>(
  out: string,
  ...args: readonly string[]
): Promise<Generated<Name>> {
  const { code, errors } = await pipit("generate", ...args, "--out", out);
  assert.equal(code, 0, errors);
  return (await importModule(out)) as Generated<Name>;
}

/** Asserts that the embedded schema describes the same data as `original`, for each of its types and services. */
export function assertEmbeds(idl: EmbeddedIdl, original: Proto): void {
  const fieldOf = ({ doc: _doc, span: _span, options: _options, type, ...rest }: ProtoField): object => {
    return { ...rest, type: typeof type === "string" ? type : type.name };
  };
  const describe = ({ types, services }: Proto, name: string): unknown => {
    const type = types.get(name);
    if (type?.kind === "enum") return [type.closed, type.values.map((value) => [value.name, value.number])];
    if (type !== undefined) return [type.fields.map(fieldOf), type.extensionRanges];
    return services.get(name)?.methods.map((method) => {
      const { request, response, requestStream, responseStream, idempotency } = method;
      return [method.name, request.name, response.name, requestStream, responseStream, idempotency];
    });
  };
  const embedded = embeddedProto(idl);
  const names = [...embedded.types.keys(), ...embedded.services.keys()];
  assert.ok(names.length > 0);
  for (const name of names) assert.deepEqual(describe(embedded, name), describe(original, name), name);
}
