// Follows docs/protobuf.md with its own files and commands. The page's script runs in Node.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { freePort } from "../../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { block, createProject } from "../guide-project.ts";
import { install as installPython } from "../upgrading/install.ts";

const nodeFlags: readonly string[] = ["--conditions=pipit-source", "--import=tsx"];

const caller = `
import grpc
from api_pb2 import Query
from api_pb2_grpc import ShopStub

shop = ShopStub(grpc.insecure_channel("127.0.0.1:50051"))
product = shop.Find(Query(name="tea"))
print(product.id, product.added_at.ToDatetime().year)

try:
    shop.Find(Query(name=""))
except grpc.RpcError as error:
    print(error.code().name)  # INVALID_ARGUMENT, from Zod's min(1)
`;

/** The arguments of Node that stand for `npx pipit` and this line. */
function pipitArguments(line: string): string[] {
  return [...nodeFlags, join(root, "packages/cli/src/bin.ts"), ...line.split(" ")];
}

test("a page, a Python caller and the command line reach the guide's server", async (t) => {
  const { PYTHON: python } = await installPython();
  const { cwd, write, run } = await createProject(t);
  const port = String(await freePort());
  write("server.ts", replaced(block("// server.ts"), "50051", port));
  write("caller.py", replaced(caller, "50051", port));
  write(
    "page.ts",
    `import { createFetchClient } from "pipit/http/client";
    import { Shop } from "./api.ts";
    const { id, addedAt } = await createFetchClient(Shop, { url: "http://127.0.0.1:${port}" }).find({ name: "tea" });
    console.log(id, addedAt.getUTCFullYear());`,
  );
  run(python, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", "--grpc_python_out=.", "api.proto");
  const server = spawn(process.execPath, [...nodeFlags, "server.ts"], { cwd, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => server.kill());
  await once(server.stdout, "readable");
  assert.equal(run(process.execPath, ...nodeFlags, "page.ts"), "1152921504606846976n 2030\n");
  assert.equal(run(python, "caller.py"), "1152921504606846976 2030\nINVALID_ARGUMENT\n");
  const pipit = (line: string): unknown =>
    JSON.parse(run(process.execPath, ...pipitArguments(`${line} --contract api.ts`)));
  assert.deepEqual(pipit("template Shop/find"), { name: "" });
  assert.deepEqual(pipit(`call http://127.0.0.1:${port} Shop/find {"name":"tea"}`), {
    id: "1152921504606846976",
    addedAt: "2030-01-31T00:00:00.000Z",
  });
});

test("the guide's CI job stops a lower max", async (t) => {
  const { git, edit, failureOfJob } = await createProject(t);
  assert.equal(await failureOfJob(), "");
  await edit("max(50)", "max(20)");
  const [finding = ""] = codeBlock("docs/changing-contracts.md", "breaking: ").split("…");
  assert.ok((await failureOfJob()).includes(finding));

  // Only the clients of the last deployment may send 60 characters.
  await edit("max(20)", "max(60)");
  git("commit -qam second", "push -q origin main");
  await edit("max(60)", "max(50)");
  assert.match(await failureOfJob(), /breaks the clients of origin\/main/);
});

test("the guide's CI job stops a field that a merge has renumbered, and passes with the file from main", async (t) => {
  const { write, read, git, exportFiles, edit, failureOfJob } = await createProject(t);
  const [last, tip, discount] = ["max(50)", ", tip: z.number().optional()", ", discount: z.number().optional()"];
  git("branch discount");
  await edit(last, last + tip);
  git("commit -qam tip", "push -q origin main", "checkout -q discount");
  await edit(last, last + discount);
  git("commit -qam discount");
  assert.throws(() => git("merge main"), { stdout: /Merge conflict in api\.proto/ });

  git("checkout --ours api.ts api.json api.proto");
  write("api.ts", replaced(read("api.ts"), discount, discount + tip));
  await exportFiles();
  assert.match(read("api.proto"), /discount = 2;\s+optional double tip = 3;/);
  assert.match(await failureOfJob(), /api\.proto --against origin\/main\n.*Query\.tip/);

  git("checkout origin/main -- api.proto");
  await exportFiles();
  assert.match(read("api.proto"), /tip = 2;\s+optional double discount = 3;/);
  assert.equal(await failureOfJob(), "");
});
