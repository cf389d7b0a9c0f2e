import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import * as copied from "../copied-stores.ts";
import * as libraries from "../libraries.ts";
import { Project } from "../project.ts";
import { prismaServer, shopContract } from "./prisma-server.ts";

/** An unknown member is an error only if the transaction's type was inferred, and is not `any`. */
const inferred = `import { store } from "./store.ts";
  // @ts-expect-error
  store.transactionOf({ transaction: undefined }).noSuchMember;
  const isNever: [ReturnType<typeof store.transactionOf>] extends [never] ? true : false = false;`;

test("the manual's stores compile without a cast, and transactionOf has each library's type", async (t) => {
  const projects: Project[] = [];
  t.after(() => projects.forEach((project) => project.remove()));
  for (const library of Object.values({ ...libraries, ...copied })) {
    const project = await Project.create(library);
    projects.push(project);
    project.write("inferred.ts", inferred);
    if (library.prismaSchema === undefined) continue;
    project.write("contract.ts", shopContract);
    project.write("handler.ts", prismaServer);
  }
  const compilerOptions = {
    strict: true,
    noUncheckedIndexedAccess: true,
    noEmit: true,
    skipLibCheck: true,
    allowImportingTsExtensions: true,
    target: "esnext",
    module: "nodenext",
    customConditions: ["pipit-source"],
    types: ["node"],
    typeRoots: [join(root, "node_modules/@types")],
    paths: {
      pipit: [join(root, "packages/pipit/src/index.ts")],
      "pipit/server/postgres": [join(root, "packages/pipit/src/server/postgres.ts")],
    },
  };
  const [first] = projects as [Project];
  const include = projects.map(({ folder }) => folder);
  first.write("tsconfig.json", JSON.stringify({ compilerOptions, include }));
  const { ok, output } = await run("tsc", ["-p", first.folder]);
  assert.ok(ok, output);
});
