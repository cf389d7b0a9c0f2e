import { copyFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";

const suite = "connectrpc.com/conformance";
const version = "v1.0.7";

/** Packages that only the runner needs. They compile much faster without optimisation and debug data. */
const unoptimised = ["github.com", "connectrpc.com", "buf.build", "cel.dev", "gopkg.in", "nhooyr.io"];

/** Builds Connect's conformance runner. `CONNECT_RUNNER` is the program, `CONNECT_PROTOS` the folder of its protos. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const folder = await installOnce(`connect-conformance-${version}`, async (to) => {
    // With the module versions of the grpc-go peer, Go's build cache compiles their common packages only once.
    for (const file of ["go.mod", "go.sum"]) copyFileSync(join(root, "packages/grpc/peers/go", file), join(to, file));
    const options = { cwd: to, env: { GOFLAGS: "-modcacherw" } };
    const command = `${suite}/cmd/connectconformance`;
    const fetched = await run("go", ["get", `${command}@${version}`], options);
    if (!fetched.ok) return fetched;
    const source = await run("go", ["list", "-m", "-f", "{{.Dir}}", suite], options);
    if (!source.ok) return source;
    cpSync(join(source.output.trim(), "proto"), join(to, "proto"), { recursive: true });
    const flags = unoptimised.map((host) => `-gcflags=${host}/...=-N -l -dwarf=false`);
    // The runner spends most of its time in go-cmp, which compares large messages byte by byte.
    flags.push("-gcflags=github.com/google/go-cmp/...=");
    return run("go", ["build", ...flags, "-ldflags=-s -w", "-o", "runner", command], options);
  });
  return { CONNECT_RUNNER: join(folder, "runner"), CONNECT_PROTOS: join(folder, "proto") };
}
