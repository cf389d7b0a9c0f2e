// Plays the recipes of docs/changing-contracts.md as successive commits. Each must pass the manual's CI job, and is then served
// to a grpcio client that was generated from the oldest deployed revision.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { createServer, type Service } from "pipit";
import { grpc } from "pipit/grpc";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { createProject } from "../guide-project.ts";

const { PYTHON = "" } = process.env;
const caller = fileURLToPath(new URL("caller.py", import.meta.url));
const [acceptInSnapshot = "", acceptInProto = ""] = codeBlock("docs/cli.md", "--accept").split("\n");

type Message = Readonly<Record<string, unknown>>;
const echo = (query: Message): Message => query;

/** The source text of the schemas that the recipes need, in each kind of contract. */
const dialects = {
  structs: {
    object: "p.struct",
    number: "p.f64",
    optional: "p.optional(p.f64)",
    zeroByDefault: "p.optional(p.f64, { default: 0 })",
    choice: (names: string) => `p.enumeration(["unknown", ${names}], { fallback: "unknown" })`,
  },
  Zod: {
    object: "z.object",
    number: "z.number()",
    optional: "z.number().optional()",
    zeroByDefault: "z.number().default(0)",
    choice: (names: string) => `z.enum(["unknown", ${names}]).catch("unknown")`,
  },
};

/** Creates a team's repository. `first` and `propose` take the arguments of `object` for the request and the reply. */
async function createTeam(t: TestContext, object: string, ...first: [query: string, product: string]) {
  const contractOf = (query: string, product: string): string => `import * as p from "pipit";
import * as z from "zod";
export const Query = ${object}(${query});
export const Product = ${object}(${product});
export const Shop = p.service("shop.Shop", { find: p.unary(Query, Product) });`;
  const { cwd, write, read, run, git, runPipit, exportFiles, moveTag, failureOfJob } = await createProject(
    t,
    contractOf(...first),
  );
  let deployments = 0;
  return {
    read,
    write,
    moveTag,
    failureOfJob,
    run: runPipit,
    /** Starts a pull request from `main`, and discards the previous one unless it was merged. */
    async propose(query: string, product: string): Promise<void> {
      git("reset -q --hard origin/main");
      write("api.ts", contractOf(query, product));
      await exportFiles();
    },
    /** Deploys a `.proto` in which a required field has no presence. */
    deployWithoutPresence(field: string): void {
      write("api.proto", replaced(read("api.proto"), `optional ${field}`, field));
      git("commit -qam deployed", "push -q origin main");
      moveTag();
    },
    async merge(): Promise<void> {
      git("commit -qam change");
      assert.equal(await failureOfJob(), "");
      git("push -q origin main");
    },
    /** Serves the current contract, and returns the replies that the oldest deployed client reads. */
    async call(find: (query: Message) => Message, ...queries: Message[]): Promise<unknown> {
      write("deployed.proto", run("git", "show", "oldest-deployed:api.proto"));
      run(PYTHON, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", "--grpc_python_out=.", "deployed.proto");
      // Node caches modules, so each version gets a new name.
      const module = `api${++deployments}.mjs`;
      write(module, read("api.ts"));
      const { Shop } = (await import(pathToFileURL(join(cwd, module)).href)) as { Shop: Service };
      await using server = createServer().handle(Shop, { find } as never);
      const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto: join(cwd, "api.proto") }) });
      const args = ["-B", caller, `127.0.0.1:${port}`, JSON.stringify(queries)];
      return JSON.parse((await promisify(execFile)(PYTHON, args, { cwd })).stdout);
    },
  };
}

for (const [dialect, { object, number, optional, zeroByDefault, choice }] of Object.entries(dialects)) {
  test(`with ${dialect}, a team replaces a field, retires an enum value and accepts a false alarm`, async (t) => {
    const colors = `color: ${choice('"red", "green"')}`;
    const team = await createTeam(t, object, `{ price: ${number}, ${colors} }`, `{ price: ${number} }`);
    const color = /\w*GREEN/.exec(team.read("api.proto"))?.[0];
    const cents = `cents: ${optional}`;
    const product = `{ cents: ${number} }`;

    await t.test("the servers read and write both fields", async () => {
      await team.propose(`{ price: ${zeroByDefault}, ${cents}, ${colors} }`, `{ price: ${number}, cents: ${number} }`);
      await team.merge();
      const find = (query: Message): Message => {
        const amount = Number(query["cents"] ?? Number(query["price"]) * 100);
        return { price: amount / 100, cents: amount };
      };
      assert.deepEqual(await team.call(find, { price: 4.5, color }, { price: 0, color }), [
        { price: 4.5 },
        { price: 0 },
      ]);
    });

    await t.test("the job stops the removal of the old field while its clients remain", async () => {
      await team.propose(`{ ${cents}, ${colors} }`, `{ price: ${number}, cents: ${number} }`);
      assert.match(await team.failureOfJob(), /^.* oldest-deployed\n[^]*^breaking: .*price/m);
      const find = (query: Message): Message => ({ price: Number(query["cents"] ?? 0) / 100, cents: 0 });
      assert.deepEqual(await team.call(find, { price: 4.5, color }), [{ price: 0 }], "the alarm is true");
    });

    await t.test("the old field is removed once they are gone", async () => {
      team.moveTag();
      await team.propose(`{ ${cents}, ${colors} }`, product);
      assert.match(await team.failureOfJob(), /^breaking: .*reply\.price/m);
      await team.run(acceptInSnapshot);
      await team.merge();
      assert.deepEqual(await team.call(echo, { cents: 450, color }), [{ cents: 450 }]);
    });

    const green = `color: ${choice('"green"')}`;
    const callForGreen = async (): Promise<void> => {
      const find = (query: Message): Message => ({ cents: query["color"] === "green" ? query["cents"] : -1 });
      assert.deepEqual(await team.call(find, { cents: 450, color }), [{ cents: 450 }]);
    };

    await t.test("a retired enum value leaves the others their numbers", async () => {
      await team.propose(`{ ${cents}, ${green} }`, product);
      assert.match(await team.failureOfJob(), /^breaking: .*request\.color.*red/m);
      await team.run(acceptInSnapshot);
      await team.merge();
      await callForGreen();
    });

    await t.test("a false alarm in the .proto is accepted once, and later pull requests pass", async () => {
      // The oldest revision still declares `price`, so any new field looks like its new name.
      await team.propose(`{ ${cents}, ${green}, limit: ${optional} }`, product);
      const failure = await team.failureOfJob();
      assert.match(failure, /^.* api\.proto --against oldest-deployed\n/);
      assert.ok(failure.includes(`run "${replaced(acceptInProto, "npx ", "")}"`), failure);
      await team.run(acceptInProto);
      await team.merge();
      await team.propose(`{ ${cents}, ${green}, limit: ${optional}, page: ${optional} }`, product);
      await team.merge();
      await callForGreen();
      // protoc takes the file with its comment.
      team.moveTag();
      assert.deepEqual(await team.call(echo, { cents: 0, color }), [{ cents: 0 }]);
    });
  });
}

test("a team renames a field with an alias, and the job keeps the alias from being deleted", async (t) => {
  const product = "{ id: p.u32 }";
  const team = await createTeam(t, "p.struct", "{ oldName: p.u32 }", product);
  const find = (query: Message): Message => ({ id: query["newName"] });
  await team.propose('{ newName: p.u32 }, { aliases: { newName: ["oldName"] } }', product);
  await team.merge();
  assert.deepEqual(await team.call(find, { old_name: 450 }), [{ id: 450 }]);

  team.moveTag();
  await team.propose("{ newName: p.u32 }", product);
  assert.match(await team.failureOfJob(), /^.* api\.proto .*\n[^]*old_name/);
  await assert.rejects(team.call(find, { old_name: 450 }), /newName: is missing/, "the alarm is true");
});

test("the job stops a field without presence that becomes optional, until the team accepts its lost zero", async (t) => {
  const product = "{ isAbsent: p.bool }";
  const team = await createTeam(t, "p.struct", "{ price: p.u32 }", product);
  team.deployWithoutPresence("uint32 price");
  await team.propose("{ price: p.optional(p.u32) }", product);
  assert.match(await team.failureOfJob(), /shop\.Query\.price = 1: .*write "optional"/);
  const find = (query: Message): Message => ({ isAbsent: query["price"] === undefined });
  assert.deepEqual(await team.call(find, { price: 0 }), [{ isAbsent: true }], "the alarm is true");

  team.write("api.proto", replaced(team.read("api.proto"), "uint32 price", "optional uint32 price"));
  await team.run(acceptInProto);
  await team.merge();
  assert.equal(await team.failureOfJob(), "");
});
