import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { assertPublishable, compile, writeDeclarations } from "./declarations.ts";
import { fixturesOf } from "./fixtures.ts";
import { generate, generatedModules, idlFiles, jarModuleOf } from "./formats/generated-modules.ts";
import type { GeneratedCommand } from "./programs/generated.ts";
import { Releases } from "./releases.ts";
import { peer, type Release } from "./sources.ts";

/* Modules that an earlier release generated compile and run with today's packages, beside regenerated modules. */

const releases = new Releases([peer]);
/** The modules are below `today`, so that they find today's declarations. */
const folder = mkdtempSync(join(tmpdir(), "pipit-generated-"));
after(async () => {
  await releases[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});
writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
await writeDeclarations(folder);

const tree = { name: "oak", children: [{ name: "Zweig 🐦", children: [] }] };
const calls = [
  ["tree.proto", ["native", "grpc", "triple"], { service: "Trees", method: "copy", request: tree }],
  ["tree.thrift", ["native", "thrift"], { service: "Trees", method: "copy", request: tree }],
  ["shop.jar", ["native", "dubbo", "triple"], { service: "Shop", method: "tags", request: { data: ["a", null] } }],
] as const;

const inputs = [...idlFiles, "shop.jar"];

/** Today's modules, by the text of all IDL files, which most releases share. */
const regenerated = new Map<string, string>();

/** Writes the modules of a release beside regenerated ones, and builds them for the packages that load them. */
async function prepare(release: Release, files: Readonly<Record<string, string>>) {
  const modules = join(folder, "today", `generated-${release}`);
  const [own, todays] = [join(modules, release), join(modules, "today")];
  mkdirSync(own, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(own, name), text);

  const key = JSON.stringify(idlFiles.map((name) => files[name]));
  const known = regenerated.get(key);
  if (known === undefined) {
    for (const name of idlFiles) await generate(releases, "today", join(own, name), join(todays, `${name}.gen.ts`));
    writeFileSync(join(todays, "shop.jar.gen.ts"), jarModuleOf("today"));
    regenerated.set(key, todays);
  } else cpSync(known, todays, { recursive: true });

  const moduleOf = (generator: Release, input: string): string => join(modules, generator, `${input}.gen.ts`);
  const generators = [release, "today"] as const;
  const all = generators.flatMap((generator) => inputs.map((input) => moduleOf(generator, input)));
  await releases.add("today", all, folder);
  if (release === peer) await releases.add(peer, all, folder);
  return { release, modules, moduleOf, generators };
}

// Nothing may be awaited after the first test is defined: `after` runs as soon as no test is pending.
const programs = { [peer]: await releases.start(peer, "generated"), today: await releases.start("today", "generated") };
const prepared = [];
for (const { writers, title, data } of fixturesOf(generatedModules)) {
  prepared.push({ title, ...(await prepare(writers.at(-1) as Release, data)) });
}

for (const { title, release, modules, moduleOf, generators } of prepared) {
  test(`the modules that ${title} generated compile`, async () => {
    const { ok, output } = await compile(folder, [join(modules, release, "**/*")]);
    assert.ok(ok, output);
  });

  if (release === peer) {
    test(`regenerating the modules of ${release} keeps their exported names`, () => {
      for (const input of inputs) {
        const [before = [], now] = generators.map((generator) =>
          readFileSync(moduleOf(generator, input), "utf8").match(/(?<=^export \w+ )\w+/gmu),
        );
        assert.ok(before !== null && before.length > 0, input);
        const lost = [...new Set(before)].filter((name) => now?.includes(name) !== true);
        assert.deepEqual({ input, lost }, { input, lost: [] });
      }
    });

    test(`--check reports the modules of ${release} as up to date`, async () => {
      for (const input of ["kinds.proto", "tree.thrift"]) {
        const args = [releases.command("today"), "generate", input, "--out", moduleOf(release, input), "--check"];
        const { ok, output } = await run("node", args, { cwd: join(modules, release) });
        assert.ok(ok, output);
      }
    });
  }

  /** Who generated a process's module, and whose packages it has. */
  const versions = [
    ...(release === peer ? [[peer, peer] as const] : []),
    [release, "today"],
    ["today", "today"],
  ] as const;
  for (const [input, protocols, { request, ...method }] of calls) {
    for (const protocol of protocols) {
      test(`${protocol}: processes with modules of ${input} from ${title} and today call each other`, async () => {
        const send = ([generator, packages]: (typeof versions)[number], rest: Partial<GeneratedCommand>) => {
          const module = pathToFileURL(
            join(releases.folder(packages), relative(folder, moduleOf(generator, input)).replace(/ts$/u, "js")),
          ).href;
          return programs[packages].request({ module, protocol, ...method, ...rest });
        };
        for (const server of versions) {
          const target = String(await send(server, {}));
          for (const client of versions) {
            const reply = await send(client, { target, request });
            assert.deepEqual({ client, server, reply }, { client, server, reply: request });
          }
        }
      });
    }
  }
}

test("the declarations of recursive Protobuf, Thrift and Java types contain no any", async () => {
  const modules = join(folder, "today", "published");
  const values = "union Value { 1: list<Value> items, 2: Box box } struct Box { 1: Value value }";
  writeFileSync(join(folder, "values.thrift"), values);
  const tests = join(root, "packages/cli/test");
  for (const input of [join(folder, "values.thrift"), join(tests, "tree.proto"), join(tests, "tree.thrift")]) {
    const args = ["generate", input, "--out", join(modules, `${basename(input)}.gen.ts`)];
    const { ok, output } = await run("node", [releases.command("today"), ...args]);
    assert.ok(ok, output);
  }
  cpSync(join(root, "packages/dubbo/peers/shop.gen.ts"), join(modules, "shop.gen.ts"));
  const use = `import { array } from "pipit"; import { Value } from "./dist/values.thrift.gen.js";
    export const Values = array(Value);
    Value.encode({ type: "items", value: [{ type: "box", value: { value: { type: "items", value: [] } } }] });
    // @ts-expect-error
    Value.encode({ type: "items", value: [{ type: "items", value: [{ type: "itmes", value: [] }] }] });`;
  await assertPublishable(modules, use);
});
