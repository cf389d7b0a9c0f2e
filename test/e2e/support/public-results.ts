// Programs that export what Pipit's functions return. With `declaration: true`, they compile only if each result's
// type has a name that the program can import.
import { run } from "../../../tooling/run.ts";
import { pipitEntries, report, strictOptions, writeFiles } from "./consumer.ts";

const listFunctions = `
const names = {};
for (const entry of process.argv.slice(1)) {
  const exported = Object.entries(await import(entry));
  names[entry] = exported.filter(([, value]) => typeof value === "function").map(([name]) => name);
}
console.log(JSON.stringify(names));
`;

/** Type parameters become their constraints, and only the last overload counts. */
const helpers = `
declare function resultOf<F>(f: F): F extends (...args: never) => infer R
  ? Awaited<R> : F extends new (...args: never) => infer R ? R : never;
`;

/** Any release may change these entry points. */
const unstable = /\/unstable$/;

/** The constraints of these functions are in no real result. {@link genericResults} calls them with arguments. */
const combinators = ["array", "checked", "implicit", "lazy", "map", "nullable", "optional", "record", "set", "tuple"];

/** Results whose types depend on the arguments, by entry point. */
const genericResults: Readonly<Record<string, string>> = {
  pipit: `
const { string: s, checked } = entry;
export const validated = [
  checked(entry.struct({ s }), s), checked(entry.message({ s }), s), checked(entry.array(s), s),
  checked(entry.set(s), s), checked(entry.map(s, s), s), checked(entry.record(s), s), checked(entry.nullable(s), s),
  checked(entry.tuple([s]), s), checked(entry.union({ s }), s), checked(entry.lazy(() => s), s),
  checked(entry.enumeration(["a"]), s), checked(checked(s, s), s), checked(entry.timestamp, s),
] as const;
export const fields = [entry.implicit(s), entry.optional(s)] as const;
export const contract = entry.service("Users", { add: entry.unary(validated[0], s) });
export const untyped = entry.withAccess(entry.service("Notes", { read: entry.unary<string, string>() }), ["admin"]);
export const method = entry.unary<string, string>();
export const handlers = { add: (_, { tag }) => tag ?? "" } satisfies entry.Implementation<typeof contract>;
export const stored = entry.versioned(entry.struct({ s, list: entry.array(entry.struct({ s: entry.optional(s) })) }));
`,
  "pipit/client/query": `
import { serverStream, service, string, struct, unary } from "pipit";
import { createFetchClient } from "pipit/http/client";
const Posts = service("Posts", {
  list: unary(struct({ page: string }), string, { errors: { gone: string } }),
  watch: serverStream(string, string),
});
export const client = createFetchClient(Posts, { url: "/rpc" });
export const queries = entry.createQueries(Posts, client);
export const { list, watch } = queries;
export const options = [
  list.queryKey(), list.queryOptions({ page: "" }), list.mutationOptions(),
  list.infiniteQueryOptions({ page: "" }, { cursor: "page", getNextPageParam: (last) => last }),
  watch.liveOptions(""), watch.streamedOptions("", { streamedQuery: () => () => [] }),
] as const;
`,
};

/** Compiles each entry point's program on its own, because TypeScript also finds names in other files' imports. */
export async function checkPublicResults(project: string): Promise<void> {
  const compilerOptions = { ...strictOptions, declaration: true, skipLibCheck: true, types: ["node"] };
  for (const [entry, source] of await resultPrograms(
    project,
    pipitEntries.filter((one) => !unstable.test(one)),
  )) {
    writeFiles(project, { "results/a.mts": source, "results/tsconfig.json": { compilerOptions } });
    await report(`${entry}: results have public types`, run("tsc", ["-p", "results"], { cwd: project }));
  }
}

async function resultPrograms(project: string, entries: readonly string[]): Promise<Map<string, string>> {
  const args = ["--no-warnings", "--input-type=module", "--eval", listFunctions, ...entries];
  const { ok, output } = await run("node", args, { cwd: project });
  if (!ok) throw new Error(`Cannot list the exported functions:\n${output}`);
  return new Map(
    Object.entries(JSON.parse(output) as Record<string, string[]>).map(([entry, names]) => {
      const imports = `import "pipit";\nimport * as entry from "${entry}";\n`;
      const results = names
        .filter((name) => !combinators.includes(name))
        .map((name) => `export const ${name}Result = resultOf(entry.${name});\n`);
      return [entry, imports + helpers + results.join("") + (genericResults[entry] ?? "")];
    }),
  );
}
