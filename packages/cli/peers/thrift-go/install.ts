import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../../../tooling/run.ts";
import { hashOf, installOnce } from "../../../../tooling/tools.ts";
import { installedCompiler } from "../../../thrift/peers/install.ts";

const version = "0.25.0";
const here = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** `GO_CLIENT` is the program `main.go`. */
export async function install(): Promise<Record<"GO_CLIENT", string>> {
  const [idl, main] = [here("files.thrift"), here("main.go")];
  const folder = await installOnce(`go-thrift-defaults-${version}-${hashOf([idl, main])}`, async (cwd) => {
    const generate = await installedCompiler();
    await generate(join(cwd, "gen-go"), "go:package_prefix=peer/gen-go/,skip_remote", idl);
    copyFileSync(main, join(cwd, "main.go"));
    const created = await run("go", ["mod", "init", "peer"], { cwd });
    const fetched = created.ok ? await run("go", ["get", `github.com/apache/thrift@v${version}`], { cwd }) : created;
    return fetched.ok ? run("go", ["build", "-o", "client", "."], { cwd }) : fetched;
  });
  return { GO_CLIENT: join(folder, "client") };
}
