// The examples of the manual that need `pipit import` or `pipit export`.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { parseProto } from "@pipit/protobuf";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { withoutLayout } from "../../../../tooling/tutorial.ts";
import { importProto } from "../../src/idl/proto/import-proto.ts";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { pipit } from "../pipit.ts";
import { writeIn } from "../project.ts";

const folder = modulesFolder();

test("the contract in the manual is the end of what import prints", () => {
  const proto = parseProto(codeBlock("docs/protobuf.md", "package shop.v1;"));
  const printed = importProto(proto, "shop.proto", { optional: false });
  const start = "export const Order =";
  assert.equal(
    withoutLayout(codeBlock("docs/protobuf.md", start)),
    withoutLayout(printed.slice(printed.indexOf(start))),
  );
});

test("the tutorial's contract is exported, served and called over gRPC, as the manual prints it", async () => {
  const zod = JSON.stringify(import.meta.resolve("zod"));
  const contract = writeIn(
    folder,
    "contract.ts",
    replaced(codeBlock("docs/tutorial.md", "// contract.ts"), '"zod"', zod),
  );
  writeIn(folder, "handlers.ts", codeBlock("docs/tutorial.md", "// handlers.ts"));
  const proto = join(folder, "shop.proto");
  assert.equal((await pipit(["export", contract, proto])).code, 0);
  let source = replaced(codeBlock("docs/grpc.md", "// grpc-server.ts"), '"shop.proto"', JSON.stringify(proto));
  source = replaced(replaced(source, "50051", "0"), "await server.listen", "export const { port } = $&");
  const url = pathToFileURL(writeIn(folder, "grpc-server.ts", source)).href;
  const running = (await import(url)) as { server: AsyncDisposable; port: number };
  await using _server = running.server;
  const address = `127.0.0.1:${running.port}`;
  const overGrpc = await pipit(["call", `grpc://${address}`, "Shop/product", '{"name":"tea"}']);
  assert.match(overGrpc.out + overGrpc.errors, /^\{"name":"tea","cents":"?450"?\}$/);
  const native = await pipit(["call", address, "Shop/product", '{"name":"tea"}', "--contract", contract]);
  assert.equal(native.out, '{"name":"tea","cents":450}');
});
