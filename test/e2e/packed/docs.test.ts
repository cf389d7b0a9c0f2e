// Tests the documentation against the packed tarball, installed in an empty folder: its examples, imports and links.
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { Shell } from "../../../tooling/shell.ts";
import { deadLinks } from "../../../site/links.ts";
import { packedTarball, temporaryFolder } from "../support/consumer.ts";
import { documentsWithExamples, examplesOf, writeExample } from "../../../tooling/readme-examples.ts";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";
import { setupBlock } from "../support/setup-page.ts";
import { installedTool, oldestTypeScript } from "../../../tooling/tools.ts";

/** Packages that readers install beside Pipit. They are linked from the workspace. */
const linked = ["tsx", ".bin/tsx", "zod", "@opentelemetry/api", "@types/node", "undici-types"];

/** Third-party packages that only blocks which are not run here import. */
const notInstalled =
  /^(?:express(?:-session)?|fastify|(?:drizzle-orm|hono|msw)(?:\/.+)?|import-in-the-middle\/.+|jose|kysely|mysql2|next\/.+|p-limit|pg|pg-boss|pino|react|serverless-http|typeorm(?:\/.+)?|vite|@(?:bufbuild|codegenie|grpc|hono|nestjs|prisma|sentry|sveltejs|tanstack|trpc)\/.+|@opentelemetry\/(?!api$).+)$/;

const folder = temporaryFolder();
const project = join(folder, "project");
const modules = join(project, "node_modules");
const installed = join(modules, "pipit");
const tarball = await packedTarball();
await install();

const documents = readdirSync(installed, { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(".md"));
const examples = documentsWithExamples().flatMap((path) => examplesOf(path, textIn(root, path)));
const programs = new Map(examples.map((example) => [example.title, writeExample(project, example)]));
const imports = documents.flatMap(importsIn).filter(({ from }) => !from.startsWith(".") && !notInstalled.test(from));

describe("the installed documentation", { concurrency: availableParallelism() }, () => {
  test("has no dead link, and names no missing file of the install", () => {
    assert.ok(documents.includes("docs/tutorial.md"));
    assert.deepEqual(deadLinks(installed, documents), []);
    const text = documents.map((path) => readFileSync(join(installed, path), "utf8")).join("\n");
    const named = text.match(/(?<=`)node_modules\/pipit\/[\w@/.-]+(?=`)/g) ?? [];
    assert.deepEqual(
      named.filter((path) => !existsSync(join(project, path))),
      [],
    );
  });

  test("has an llms.txt that links to every guide, and to no missing file", () => {
    assert.deepEqual(deadLinks(installed, ["llms.txt"]), []);
    const index = readFileSync(join(installed, "llms.txt"), "utf8");
    const unlisted = documents.filter(
      (path) =>
        ["docs", "docs/spec"].includes(dirname(path)) && path !== "docs/README.md" && !index.includes(`](${path}): `),
    );
    assert.deepEqual(unlisted, []);
  });

  test("is searched by the command of docs/setup.md, with the remarks of doc comments", async (t) => {
    const found = await new Shell(t).run(codeBlock("docs/setup.md", "grep -ri"), project);
    assert.match(found, /call-durations\.d\.ts:.*otel\.metric\.overflow/);
  });

  test("imports only modules that resolve, in any code block", async (t) => {
    const specifiers = new Set(imports.map(({ from }) => from));
    assert.ok(specifiers.has("pipit/dubbo/zookeeper"));
    writeFileSync(join(project, "imports.mjs"), [...specifiers].map((from) => `import "${from}";\n`).join(""));
    await new Shell(t).run("node imports.mjs", project);
  });

  test("has examples and imported names that type-check, with the oldest and the newest TypeScript", async (t) => {
    for (const [i, { statement }] of imports.entries()) {
      if (statement.startsWith("import ")) writeFileSync(join(project, `import-${i}.ts`), statement);
    }
    const compilerOptions = {
      target: "es2022",
      lib: ["es2022", "esnext.disposable", "esnext.temporal"],
      module: "nodenext",
      strict: true,
      noEmit: true,
      allowImportingTsExtensions: true,
    };
    writeFileSync(
      join(project, "tsconfig.json"),
      JSON.stringify({ compilerOptions, exclude: ["node_modules", "tls"] }),
    );
    for (const compiler of [
      join(root, "node_modules/typescript"),
      await installedTool("typescript", oldestTypeScript),
    ]) {
      await new Shell(t).run(`node "${compiler}/bin/tsc"`, project);
    }
  });

  const registryOutputs = ["[ '127.0.0.1:8080 up' ]\n", "[ 'up' ]\n[ 'draining' ]\n[]\n"];
  for (const [title, file] of programs) {
    const isRegistry = title.startsWith("packages/registry/README.md");
    const expected = isRegistry ? registryOutputs.shift() : undefined;
    test(`${title} runs and ends by itself`, async (t) => {
      const output = await new Shell(t).run(`node --import tsx "${file}"`, project);
      if (isRegistry) {
        assert.equal(output, expected);
      }
    });
  }

  test("docs/tls.md: mutual TLS works with the test certificates", async (t) => {
    const [shell, own] = [new Shell(t), join(project, "tls")];
    mkdirSync(own);
    await shell.run(setupBlock("TLS and mTLS", "sh", "docs/tls.md"), own);
    writeFileSync(join(own, "tls.mts"), setupBlock("TLS and mTLS", "ts", "docs/tls.md"));
    assert.match(await shell.run("node --import tsx tls.mts", own), /You are checkout/);
  });

  test("docs/http.md: curl gets the printed reply", async (t) => {
    const [shell, own, port] = [new Shell(t), join(project, "http"), String(await freePort())];
    mkdirSync(own);
    writeFileSync(join(own, "server.ts"), replaced(codeBlock("docs/http.md", "// server.ts"), "8080", port));
    await shell.start("node server.ts", own).prints(`Listening on port ${port}`);
    const [curl = "", reply] = replaced(codeBlock("docs/http.md", "/sayHello"), "8080", port).trim().split("\n# ");
    assert.equal(await shell.run(`${curl} --silent`, own), reply);
  });

  test("a gossip member sees another process join, drain and leave", async (t) => {
    const port = await freePort();
    const first = `node --input-type=module -e '
      import { gossipRegistry } from "pipit";
      const registry = gossipRegistry({ port: ${port} });
      await registry.register({
        id: "one", service: "greeter", host: "127.0.0.1", port: 50051,
      });
      for await (const { instances } of registry.watch("greeter"))
        console.log(instances.map(({ id, state }) => id + " " + state));'`;
    const second = `node --input-type=module -e '
      import { setTimeout } from "node:timers/promises";
      import { gossipRegistry } from "pipit";
      const registry = gossipRegistry({ seeds: ["127.0.0.1:${port}"] });
      const lease = await registry.register({
        id: "two", service: "greeter", host: "127.0.0.1", port: 50052,
      });
      await setTimeout(4_000);
      await lease.drain();
      await setTimeout(1_000);
      await registry.close();'`;
    const shell = new Shell(t);
    const one = shell.start(first, project);
    await one.prints("[ 'one up' ]");
    await shell.run(second, project);
    await one.prints(/'one up', 'two up'[^]*'one up', 'two draining'[^]*\[ 'one up' \]/);
  });
});

async function install(): Promise<void> {
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
  const { ok, output } = await run("npm", ["install", "--offline", "--no-audit", tarball], { cwd: project });
  assert.ok(ok, output);
  for (const name of linked) {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(join(root, "node_modules", name), join(modules, name));
  }
}

/** The text of a document. A package's README imports `@pipit/…`, which is `pipit/…` in this install. */
function textIn(base: string, document: string): string {
  return readFileSync(join(base, document), "utf8").replaceAll('from "@pipit/', 'from "pipit/');
}

/** The imports and `require` calls in the code blocks of a document, whether or not the blocks are run. */
function importsIn(document: string): { readonly statement: string; readonly from: string }[] {
  const blocks = textIn(installed, document).match(/^```\w*\n[^]*?^```$/gm) ?? [];
  const pattern = /(?:^import [^;"']*?\bfrom |\b(?:import|require)\()["']([^"']+)["']/gm;
  return Array.from(blocks.join("\n").matchAll(pattern), ([statement, from = ""]) => ({ statement, from }));
}
