import { join } from "node:path";
import { run } from "../../../../tooling/run.ts";
import { installedTool, installOnce, oldestTypeScript } from "../../../../tooling/tools.ts";
import { install as installProtoc } from "../../../protobuf/peers/install.ts";

const bufPackages = ["@bufbuild/buf@1.76.0", "@bufbuild/protovalidate@1.3.2", "@bufbuild/protobuf@2.17.0"];

/** The programs of @pipit/protobuf's tests. `BUF` is a `node_modules` with buf and protovalidate. */
export async function install(): Promise<Record<string, string>> {
  const buf = await installOnce("buf-1.76.0-protovalidate-1.3.2", (to) =>
    run("npm", ["install", "--prefix", to, "--no-save", ...bufPackages]),
  );
  const tsc = join(await installedTool("typescript", oldestTypeScript), "bin/tsc");
  return { ...(await installProtoc()), BUF: join(buf, "node_modules"), OLDEST_TSC: tsc };
}
