// Turns the chunks of an ES module bundle into CommonJS that starts and runs quickly, for node-bundle.ts.
import { parseAst } from "rolldown/parseAst";
import { minifySync, Visitor } from "rolldown/utils";

/** The number of characters after which a line of minified code ends at the next opportunity. */
const lineLength = 120;

/**
 * Converts a chunk to CommonJS. Imports become constants, which V8 optimizes better than the getters that
 * bundlers generate. `import()` and `loadChunk()` of another chunk in the same folder become `require()`.
 *
 * @param eager the functions that V8 should compile at once, instead of on their first call
 * @throws Error if the chunk exports a `let` variable, whose changes other chunks would not see
 */
export function toCommonJs(code: string, eager: ReadonlySet<string>): string {
  const mutable = new Set<string>();
  const exported = ['Object.defineProperty(exports, "__esModule", { value: true });'];
  const hoisted: string[] = [];
  const statements = parseAst(code).body.map((node) => {
    if (node.type === "ImportDeclaration") {
      const named = node.specifiers.filter((one) => one.type === "ImportSpecifier");
      const pattern = `{ ${named.map((one) => `${nameOf(one.imported)}: ${one.local.name}`).join(", ")} }`;
      const whole = node.specifiers.filter((one) => one.type !== "ImportSpecifier").map((one) => one.local.name);
      return `const ${[pattern, ...whole].map((target) => `${target} = ${requireOf(node.source.value)}`).join(", ")};`;
    }
    if (node.type === "ExportNamedDeclaration") {
      const [load, from] = node.source === null ? ["", ""] : [`const from = ${requireOf(node.source.value)};`, "from."];
      const pairs = node.specifiers.map((one) => [nameOf(one.exported), from + nameOf(one.local)] as const);
      for (const [name, local] of pairs) if (mutable.has(local)) throw new Error(`${name} is shared between chunks`);
      // Node detects this form as named exports, if the file is imported by its path.
      exported.push(`{ ${load} ${pairs.map(([name, local]) => `exports.${name} = ${local};`).join(" ")} }`);
      return "";
    }
    if (node.type === "FunctionDeclaration" && node.id !== null && eager.has(node.id.name)) {
      // V8 expects a function in parentheses to be called soon.
      const anonymous = code.slice(node.start, node.id.start) + code.slice(node.id.end, node.end);
      hoisted.push(`const ${node.id.name} = (${anonymous});`);
      return "";
    }
    if (node.type !== "VariableDeclaration") return code.slice(node.start, node.end);
    for (const { id } of node.declarations) if (node.kind === "let" && id.type === "Identifier") mutable.add(id.name);
    // V8 folds constants into optimized code, but checks a captured `let` for initialization on each use. The bundler
    // has turned class declarations into `var`.
    const isConstant = node.kind === "const" || node.declarations.every(({ init }) => init?.type === "ClassExpression");
    return `${isConstant ? "const" : "var"}${code.slice(node.start + node.kind.length, node.end)}`;
  });
  return ['"use strict";', ...hoisted, ...statements, ...exported]
    .join("\n")
    .replaceAll(/loadChunk\(new URL\("([^"]+)", import\.meta\.url\)\.href\)/g, 'require("./$1")')
    .replaceAll(/\bimport\(("\.[^"]+\.cjs")\)/g, "require($1)");
}

function nameOf(node: { name: string } | { value: string }): string {
  return "name" in node ? node.name : node.value;
}

function requireOf(id: string): string {
  // A user's ES module bundle has no `require` for Node's own modules.
  return id.startsWith("node:") ? `(process.getBuiltinModule?.("${id}") ?? require("${id}"))` : `require("${id}")`;
}

/**
 * Returns an ES module that re-exports a CommonJS file, for Node itself. Importing the file would make Node load its
 * export scanner, which adds a twelfth to the startup time.
 */
export function requiringWrapper(file: string, names: readonly string[]): string {
  // File tracers, such as Vercel's, understand `createRequire` only with a variable. Bun's and Deno's bundlers choose
  // this module too. In their output `load` finds no file, but they have inlined the `require`.
  return `import { createRequire } from "node:module";
let all;
try { const load = createRequire(import.meta.url); all = load("${file}"); }
catch (error) { if (typeof require !== "function") throw error; all = require("${file}"); }
export const { ${names.join(", ")} } = all;
`;
}

/**
 * Returns an ES module that re-exports a CommonJS file, for bundlers, which do not follow `createRequire`.
 *
 * @param other the {@link requiringWrapper}. On Node 20, file tracers find this module, but Node loads the other
 */
export function importingWrapper(file: string, names: readonly string[], other: string): string {
  return `import * as all from "${file}";
export const { ${names.join(", ")} } = all;
const keepForFileTracers = () => import("${other}");
`;
}

/** Removes white space, and shortens the names of local variables. Functions, classes and members keep their names. */
export function minify(code: string): string {
  // The minifier has no option to keep private names, so they are disguised as public ones.
  const hash = "_PRIVATE_";
  const mangle = { toplevel: false, keepNames: true };
  const result = minifySync("chunk.cjs", code.replaceAll("#", hash), { compress: false, mangle });
  if (result.errors.length > 0) throw new Error(`Cannot minify a chunk: ${result.errors[0]?.message}`);
  // One character above U+00FF would make V8 store the whole text with two bytes per character.
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return breakLines(result.code.replaceAll(hash, "#").replaceAll(/[\x80-\uffff]/g, escape));
}

/** Starts a new line at a statement or member now and then, because Node prints the line of an uncaught error. */
function breakLines(code: string): string {
  const starts = [0];
  const visit = ({ start }: { start: number }): void => {
    if (start - (starts.at(-1) as number) > lineLength) starts.push(start);
  };
  const types = ["ExpressionStatement", "IfStatement", "ReturnStatement", "ThrowStatement", "VariableDeclaration"];
  const more = ["FunctionDeclaration", "MethodDefinition", "PropertyDefinition", "Property"];
  new Visitor(Object.fromEntries([...types, ...more].map((type) => [type, visit]))).visit(parseAst(code));
  return starts.map((start, i) => `${code.slice(start, starts[i + 1])}\n`).join("");
}
