import { chmodSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { compileJava, installedJars } from "../../../tooling/java.ts";
import { run } from "../../../tooling/run.ts";
import { hashOf, installedFromConda, installedPython, installedTool, installOnce } from "../../../tooling/tools.ts";

/** Python's gRPC is C-core, as that of C++, PHP and Ruby. */
const pythonPackages = ["grpcio-tools==1.86.1", "grpcio-status==1.86.1"];

/** Checks a server against the specification of HTTP/2. */
const h2spec = "github.com/summerwind/h2spec/cmd/h2spec@v2.2.1+incompatible";

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

type Programs = Record<"PYTHON" | "GRPC_JS" | "CONNECT" | "GRPC_GO" | "GRPC_JAVA" | "H2SPEC" | "GRPCURL", string>;

/**
 * `PYTHON` has grpcio; `GRPC_JS` and `CONNECT` are folders of packages; `GRPC_GO`, `H2SPEC` and `GRPCURL` are programs;
 * `GRPC_JAVA` is the class path of our own program for grpc-java.
 */
export async function install(): Promise<Programs> {
  const [python, grpcJs, connect, tools, goPeer, javaPeer, grpcurl] = await Promise.all([
    installedGrpcPython(),
    installedGrpcJs(),
    installedTool("@connectrpc/connect-node", "2.4.2"),
    installOnce("h2spec-2.2.1", (to) =>
      run("go", ["install", h2spec], { env: { GOPATH: to, GOFLAGS: "-modcacherw" } }),
    ),
    buildGoPeer(),
    buildJavaPeer(),
    installedFromConda("grpcurl-1.9.3", ["grpcurl=1.9.3"]),
  ]);
  return {
    PYTHON: python,
    GRPC_JS: grpcJs,
    CONNECT: connect,
    GRPC_GO: goPeer,
    GRPC_JAVA: javaPeer,
    H2SPEC: join(tools, "bin/h2spec"),
    GRPCURL: join(grpcurl, "grpcurl"),
  };
}

/** A Python that has grpcio. */
export function installedGrpcPython(): Promise<string> {
  return installedPython("grpc", pythonPackages);
}

/** The folder of the package grpc-js. */
export function installedGrpcJs(): Promise<string> {
  return installedTool("@grpc/grpc-js", "1.14.7");
}

/** The folder's name has a hash of the sources, so that it is built again when they change. */
async function buildGoPeer(): Promise<string> {
  const folder = await installOnce(`grpc-go-${hashOf(["go/main.go", "go/go.mod"].map(here))}`, (to) =>
    run("go", ["build", "-C", here("go"), "-o", join(to, "peer"), "."], { env: { GOFLAGS: "-modcacherw" } }),
  );
  return join(folder, "peer");
}

async function buildJavaPeer(): Promise<string> {
  const platform = `linux-${process.arch === "arm64" ? "aarch_64" : "x86_64"}`;
  const jars = await installedJars("grpc", here("java/pom.xml"), { platform });
  const hash = hashOf(["java/Peer.java", "java/pom.xml", "greeter.proto"].map(here));
  const classes = await installOnce(`grpc-java-${hash}`, async (to) => {
    const protoc = join(jars, readdirSync(jars).find((name) => name.startsWith("protoc-")) ?? "protoc");
    chmodSync(protoc, 0o755);
    const generated = await run(protoc, [`--proto_path=${here(".")}`, `--java_out=${to}`, "greeter.proto"]);
    const sources = [here("java/Peer.java"), join(to, "peers/GreeterOuterClass.java")];
    return generated.ok ? compileJava(to, jars, sources) : generated;
  });
  return `${jars}/*:${classes}`;
}
