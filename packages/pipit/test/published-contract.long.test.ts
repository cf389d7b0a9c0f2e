// The declarations of a large contract that is published in the form that docs/schemas.md shows.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";

const home = fileURLToPath(new URL("../../..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "pipit-published-"));
after(() => rmSync(folder, { recursive: true, force: true }));

const structCount = 500;
const methodCount = 300;
const leaves = [
  "string",
  "u32",
  "date",
  "optional(string)",
  'enumeration(["open", "paid", "sent"])',
  "array(u32)",
  "bool",
];

/** Structs of nine fields, two of which are earlier structs, and one service. */
function contractSource(): string {
  const structs = Array.from({ length: structCount }, (_, i) => {
    const own = leaves.map((leaf, field) => `detail${field}: ${leaf}`);
    const inner = i < 10 ? [] : [`first: Part${i - 10}`, `items: array(Part${Math.floor(i / 2)})`];
    return `const part${i} = struct({ ${[...own, ...inner].join(", ")} });
export interface Part${i} extends Infer<typeof part${i}> {}
export const Part${i}: CodecFor<Part${i}> = part${i};`;
  });
  const methods = Array.from(
    { length: methodCount },
    (_, i) => `method${i}: unary(Part${i}, Part${structCount - 1 - i}, { idempotency: "safe" })`,
  );
  return `import { array, bool, type CodecFor, date, enumeration, type Infer, optional, service, string, struct, u32, unary } from "pipit";
${structs.join("\n")}
export const Store = service("example.Store", { ${methods.join(", ")} });
`;
}

test("a published contract of 500 structs and 300 methods takes less than half a megabyte", () => {
  symlinkSync(join(home, "node_modules"), join(folder, "node_modules"), "junction");
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "contract.ts"), contractSource());
  const compilerOptions = {
    target: "es2022",
    lib: ["es2023", "esnext.disposable"],
    module: "nodenext",
    types: ["node"],
    strict: true,
    customConditions: ["pipit-source"],
    allowImportingTsExtensions: true,
    noCheck: true, // the sources have stricter options than their users
    declaration: true,
    emitDeclarationOnly: true,
    rootDir: "/",
    outDir: "out",
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["contract.ts"] }));
  const compiler = join(home, "node_modules/typescript/bin/tsc");
  const { status, stdout } = spawnSync(process.execPath, [compiler, "-p", folder], { encoding: "utf8" });
  assert.equal(status, 0, stdout);
  const { length } = readFileSync(join(folder, "out", folder, "contract.d.ts"), "utf8");
  assert.ok(length < 500_000, `${length} bytes`);
});
