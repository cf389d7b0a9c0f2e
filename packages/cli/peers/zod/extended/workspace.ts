import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const { PYTHON = "", GO_MESSAGES = "", GO_SERVICES = "" } = process.env;

export const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** A folder for a `.proto` file and two clients. Each function generates code with protoc, and returns the output. */
interface Workspace {
  readonly folder: string;
  readonly runPython: (address: string) => Promise<string>;
  readonly runGo: (address: string) => Promise<string>;
}

/** Copies the programs `CLIENT.py` and `CLIENT.go` to a new folder, which is removed after the tests. */
export function createWorkspace(client: string, proto: string): Workspace {
  const folder = mkdtempSync(join(tmpdir(), "pipit-zod-"));
  after(() => rmSync(folder, { recursive: true }));
  const goModule = ["go.mod", "go.sum"].map((name) => `../../../../grpc/peers/go/${name}`);
  for (const path of [`${client}.py`, `${client}.go`, ...goModule])
    copyFileSync(here(path), join(folder, basename(path)));
  const run = async (program: string, ...args: string[]) =>
    (await promisify(execFile)(program, args, { cwd: folder })).stdout;
  const protoc = (...args: string[]) => run(PYTHON, "-m", "grpc_tools.protoc", "-I.", ...args, proto);
  return {
    folder,
    async runPython(address) {
      await protoc("--python_out=.", "--grpc_python_out=.");
      return run(PYTHON, `${client}.py`, address);
    },
    async runGo(address) {
      const output = `M${proto}=./;main:.`;
      await protoc(
        `--plugin=${GO_MESSAGES}`,
        `--plugin=${GO_SERVICES}`,
        `--go_out=${output}`,
        `--go-grpc_out=${output}`,
      );
      return run("go", "run", ".", address);
    },
  };
}
