import { run } from "../../../../../tooling/run.ts";
import { installOnce } from "../../../../../tooling/tools.ts";
import { install as installProtoc } from "../../../../protobuf/peers/install.ts";

/** `PYTHON` has protoc and grpcio. `GO_MESSAGES` and `GO_SERVICES` are protoc's plugins for Go. */
export async function install(): Promise<Record<string, string>> {
  const plugin = async (module: string, name: string, version: string): Promise<string> => {
    const folder = await installOnce(`${name}-${version}`, (to) =>
      run("go", ["install", `${module}/cmd/${name}@v${version}`], { env: { GOBIN: to, GOFLAGS: "-modcacherw" } }),
    );
    return `${folder}/${name}`;
  };
  return {
    PYTHON: (await installProtoc()).PYTHON,
    GO_MESSAGES: await plugin("google.golang.org/protobuf", "protoc-gen-go", "1.36.12"),
    GO_SERVICES: await plugin("google.golang.org/grpc", "protoc-gen-go-grpc", "1.6.2"),
  };
}
