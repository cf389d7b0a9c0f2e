import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { assertPublishable, compile, writeDeclarations } from "./declarations.ts";
import type { GeneratedCommand } from "./programs/generated.ts";
import { Releases } from "./releases.ts";
import { peer, type Release, releasesSince, sources } from "./sources.ts";

/* Modules that an earlier release generated compile and run with today's packages, beside regenerated modules. */

const earlier = releasesSince("1.0");
const releases = new Releases(earlier);
/** The modules are below `today`, so that they find today's declarations. */
const folder = mkdtempSync(join(tmpdir(), "pipit-generated-"));
after(async () => {
  await releases[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});
writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
await writeDeclarations(folder);

const idlFiles = ["tree.proto", "tree.thrift", "kinds.proto", "kinds-proto2.proto", "kinds-2023.proto"];
const tree = { name: "oak", children: [{ name: "Zweig 🐦", children: [] }] };
const calls = [
  ["tree.proto", ["native", "grpc", "triple"], { service: "Trees", method: "copy", request: tree }],
  ["tree.thrift", ["native", "thrift"], { service: "Trees", method: "copy", request: tree }],
  ["shop.jar", ["native", "dubbo", "triple"], { service: "Shop", method: "tags", request: { data: ["a", null] } }],
] as const;

/** The generated files, by generator and input. Most inputs are the same in every release. */
const generatedFiles = new Map<string, string>();

async function generate(generator: Release, input: string, out: string): Promise<void> {
  // The files import each other.
  const texts = idlFiles.map((name) => readFileSync(join(dirname(input), name), "utf8"));
  const key = JSON.stringify([generator, basename(input), texts]);
  const generated = generatedFiles.get(key);
  if (generated !== undefined) return cpSync(generated, out);
  const args = [releases.command(generator), "generate", basename(input), "--out", out];
  const { ok, output } = await run("node", args, { cwd: dirname(input) });
  assert.ok(ok, output);
  generatedFiles.set(key, out);
}

/** Generates the modules with a release and with today's command, and builds them for the packages that load them. */
async function prepare(release: Release) {
  const modules = join(folder, "today", `generated-${release}`);
  const sourceOf = (generator: Release, input: string): string => join(modules, generator, `${input}.gen.ts`);
  const generators = [release, "today"] as const;
  const files: string[] = [];
  for (const generator of generators) {
    mkdirSync(join(modules, generator), { recursive: true });
    for (const input of idlFiles) {
      await generate(generator, join(sources[release], "packages/cli/test", input), sourceOf(generator, input));
    }
    // Each release has this module committed, and a test that it is what the generator writes.
    cpSync(join(sources[generator], "packages/dubbo/peers/shop.gen.ts"), sourceOf(generator, "shop.jar"));
    files.push(...[...idlFiles, "shop.jar"].map((input) => sourceOf(generator, input)));
  }
  await releases.add("today", files, modules);
  if (release === peer) await releases.add(peer, files, modules);
  return { release, modules, sourceOf, generators };
}

// Nothing may be awaited after the first test is defined: `after` runs as soon as no test is pending.
const programs = { [peer]: await releases.start(peer, "generated"), today: await releases.start("today", "generated") };
const prepared = [];
for (const release of earlier) prepared.push(await prepare(release));

for (const { release, modules, sourceOf, generators } of prepared) {
  test(`the modules that ${release} generated compile`, async () => {
    const { ok, output } = await compile(folder, [join(modules, release, "**/*")]);
    assert.ok(ok, output);
  });

  if (release === peer) {
    test(`regenerating the modules of ${release} keeps their exported names, unless they collide`, () => {
      // This file and the one that it re-exports both declare these names.
      const colliding: Record<string, string[]> = { "kinds-2023.proto": ["Everything", "EverythingInput", "Kinds"] };
      for (const input of [...idlFiles, "shop.jar"]) {
        const [before = [], now] = generators.map((generator) =>
          readFileSync(sourceOf(generator, input), "utf8").match(/(?<=^export \w+ )\w+/gmu),
        );
        assert.ok(before !== null && before.length > 0, input);
        const lost = [...new Set(before)].filter((name) => now?.includes(name) !== true);
        assert.deepEqual({ input, lost }, { input, lost: colliding[input] ?? [] });
      }
    });

    test(`--check reports the modules of ${release} as up to date`, async () => {
      for (const input of ["kinds.proto", "tree.thrift"]) {
        const args = [releases.command("today"), "generate", input, "--out", sourceOf(release, input), "--check"];
        const { ok, output } = await run("node", args, { cwd: join(sources[release], "packages/cli/test") });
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
      test(`${protocol}: processes with modules of ${input} from ${release} and today call each other`, async () => {
        const send = ([generator, packages]: (typeof versions)[number], rest: Partial<GeneratedCommand>) => {
          const module = pathToFileURL(join(releases.folder(packages), generator, `${input}.gen.js`)).href;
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
