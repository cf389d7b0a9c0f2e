import { run } from "../../../../../tooling/run.ts";
import { installedPython, installOnce } from "../../../../../tooling/tools.ts";

/** Returns a folder whose `node_modules` has openapi-typescript and its client, openapi-fetch. */
export function typeScriptTools(): Promise<string> {
  // openapi-typescript requires TypeScript 5.
  const packages = ["openapi-typescript@7.13.0", "openapi-fetch@0.17.0", "typescript@5.9.3"];
  return installOnce(packages.join("-"), (to) => run("npm", ["install", "--prefix", to, "--no-save", ...packages]));
}

/** Returns a Python that has openapi-python-client. */
export function pythonTools(): Promise<string> {
  return installedPython("generator", ["openapi-python-client==0.29.1"]);
}

/** Returns a folder with the program `oapi-codegen` and a `go.mod` that requires its runtime. */
export function goTools(): Promise<string> {
  const generator = "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen";
  return installOnce("oapi-codegen-2.9.0-1.11.1", async (to) => {
    const inModule = (...args: string[]) => run("go", args, { cwd: to, env: { GOFLAGS: "-modcacherw" } });
    await inModule("mod", "init", "client");
    const fetched = await inModule("get", `${generator}@v2.9.0`, "github.com/oapi-codegen/runtime@v1.11.1");
    return fetched.ok ? inModule("build", "-o", ".", generator) : fetched;
  });
}
