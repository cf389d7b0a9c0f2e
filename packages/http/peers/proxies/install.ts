import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../../../tooling/run.ts";
import { hashOf, installOnce } from "../../../../tooling/tools.ts";

const source = fileURLToPath(new URL("reverse-proxy.go", import.meta.url));

/** `GO_PROXY` is the program that is built from `reverse-proxy.go`. The other proxies are installed when they start. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const folder = await installOnce(`go-proxy-${hashOf([source])}`, (to) =>
    run("go", ["build", "-o", join(to, "proxy"), source]),
  );
  return { GO_PROXY: join(folder, "proxy") };
}
