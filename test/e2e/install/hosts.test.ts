// Builds each recipe of docs/frameworks.md for production, with the packed tarball, and runs one suite against it in
// Chromium.
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { noBrowser } from "@pipit/nodes/browser";
import { freePort } from "../../../tooling/free-port.ts";
import { replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";
import { Shell } from "../../../tooling/shell.ts";
import { installOnce } from "../../../tooling/tools.ts";
import { packedTarball, writeFiles } from "../support/consumer.ts";
import { type Host, hosts } from "../support/host-list.ts";
import { checkHost, probeContract, probeHandlers } from "../support/host-suite.ts";

const tarball = await packedTarball();
const sections = readFileSync(join(root, "docs/frameworks.md"), "utf8").split(/^## /m);

test("every recipe in the manual is tested", () => {
  const recipes = sections
    .filter((text) => text.includes("test/e2e/install/hosts.test.ts"))
    .map((text) => text.split("\n")[0]);
  assert.deepEqual(new Set(recipes), new Set(Object.values(hosts).map(({ heading }) => heading)));
});

for (const [name, host] of Object.entries(hosts)) {
  test(name, { skip: noBrowser }, async (t) => {
    const shell = new Shell(t);
    const installed = await installOnce(`host-${host.packages.join("-").replaceAll(/[^\w.-]+/g, "-")}`, (to) =>
      run("npm", ["install", "--prefix", to, "--no-audit", ...host.packages]),
    );
    // A project in this folder finds the host's packages above it, so they are installed only once.
    const project = mkdtempSync(join(installed, "project-"));
    t.after(() => rmSync(project, { recursive: true, force: true, maxRetries: 5 }));
    writeProject(project, host);
    await shell.run(`mkdir node_modules && tar -xzf "${tarball}" && mv package node_modules/pipit`, project);
    // A copy, because some bundlers follow no link out of the project.
    cpSync(join(root, "node_modules/zod"), join(project, "node_modules/zod"), { recursive: true });
    const port = await freePort();
    const path = `${installed}/node_modules/.bin:${root}/node_modules/.bin:$PATH`;
    const environment = `export PATH="${path}" HOST=127.0.0.1 PORT=${port} NODE_ENV=production`;
    if (host.build !== undefined) await shell.run(`${environment}; ${host.build}`, project);
    const running = shell.start(`${environment}; ${host.start}`, project);
    await checkHost(t, { host, project, running, origin: `http://127.0.0.1:${port}` });
  });
}

/** Writes the manual's files, and adds the suite's service to the manual's server. */
function writeProject(project: string, host: Host): void {
  const service = filesIn("The service");
  // That service is public too, and has only types.
  const withProbe = replaced(service["rpc.ts"] ?? "", "publicMethods: [", "$&Probe, ");
  const rpc = replaced(withProbe, "createServer({", '$& strict: { except: ["schemas"] },') + probeHandlers(host);
  writeFiles(join(project, host.folder ?? ""), { ...service, "rpc.ts": rpc, "probe.ts": probeContract });
  writeFiles(project, { "package.json": { type: "module" }, ...host.scaffold, ...filesIn(host.heading) });
}

/** The code blocks of a section, by the path in their first line. */
function filesIn(heading: string): Record<string, string> {
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? "";
  const blocks = section.matchAll(/^```\w+\n(?:\/\/|<!--) (\S+).*\n([^]*?)^```$/gm);
  return Object.fromEntries(Array.from(blocks, ([, path = "", code = ""]) => [path, code]));
}
