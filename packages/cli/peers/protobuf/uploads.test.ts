// Follows docs/uploads.md: a Python caller and the command line upload a file, with the exported `.proto`.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { createServer, type Service, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";

const { PYTHON = "" } = process.env;
const block = (text: string): string => codeBlock("docs/uploads.md", text);
const pipit = `"${process.execPath}" --conditions=pipit-source --import=tsx "${join(root, "packages/cli/src/bin.ts")}"`;

test("Python and the command line upload a photo, which the schema checks", async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), "pipit-uploads-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  const write = (name: string, content: string | Uint8Array): void => writeFileSync(join(cwd, name), content);
  const run = async (line: string): Promise<string> => (await promisify(execFile)("sh", ["-c", line], { cwd })).stdout;
  symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"));
  write("package.json", '{ "type": "module" }');
  write("api.ts", replaced(replaced(block("const Album"), /^const photos[^]*/m, ""), "const Album", "export $&"));
  await run(`${pipit} export api.ts api.proto`);
  await run(`"${PYTHON}" -m grpc_tools.protoc -I. --python_out=. --grpc_python_out=. api.proto`);

  const { Album } = (await import(pathToFileURL(join(cwd, "api.ts")).href)) as { Album: Service };
  const photos: File[] = [];
  const add = ({ photo }: { photo: File }): string => `id ${photos.push(photo)}`;
  const server = createServer().handle(Album, { add } as never);
  t.after(() => server.close({ graceMs: 0 }));
  const port = String((await server.listen({ transport: [tcp(), grpc({ proto: join(cwd, "api.proto") })] })).port);
  write("upload.py", replaced(block("import grpc"), "50051", port));

  const content = randomBytes(1_000_000);
  write("pipit.jpg", content);
  assert.equal(await run(`"${PYTHON}" upload.py`), "id 1\n");
  assert.equal(await run(replaced(replaced(block("npx pipit call"), "50051", port), "npx pipit", pipit)), '"id 2"\n');
  for (const photo of photos)
    assert.deepEqual(
      [photo.name, photo.type, Buffer.from(await photo.arrayBuffer())],
      ["pipit.jpg", "image/jpeg", content],
    );

  write("pipit.jpg", new Uint8Array(3_000_001));
  await assert.rejects(run(`"${PYTHON}" upload.py`), { stderr: /INVALID_ARGUMENT[^]*\$\.photo/ });
  assert.equal(photos.length, 2);
});
