import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { versionsOf } from "../support/version.ts";
import type { SystemName } from "./workloads.ts";

/** Names the rivals among `systems` with their versions, and those of their encoders and compilers. */
export function rivalVersions(systems: readonly SystemName[]): string {
  const libraries = {
    tonic: tonicVersions,
    "grpc-go": goVersions,
    "grpc-js": () => versionsOf("@grpc/grpc-js", "@grpc/proto-loader", "protobufjs"),
  };
  return Object.entries(libraries)
    .filter(([library]) => systems.some((system) => system === library))
    .map(([, versions]) => versions())
    .join("; ");
}

function tonicVersions(): string {
  const crate = (name: string): string => versionAfter(`name = "${name}"\nversion = "`, read("tonic/Cargo.lock"));
  const rust = versionAfter("rustc ", String(execFileSync("rustc", ["--version"])));
  return `tonic ${crate("tonic")}, prost ${crate("prost")}, Rust ${rust}`;
}

function goVersions(): string {
  const module = (name: string): string => versionAfter(`google.golang.org/${name} v`, read("go/go.mod"));
  // go.mod can select another toolchain than the installed one.
  const go = execFileSync("go", ["env", "GOVERSION"], { cwd: new URL("go", import.meta.url) });
  return `grpc-go ${module("grpc")}, protobuf-go ${module("protobuf")}, Go ${versionAfter("go", String(go))}`;
}

function versionAfter(prefix: string, text: string): string {
  const version = text.split(prefix)[1]?.match(/^[\d.]+/)?.[0];
  if (version === undefined) throw new Error(`Cannot find a version after ${JSON.stringify(prefix)}`);
  return version;
}

function read(path: string): string {
  return readFileSync(new URL(path, import.meta.url), "utf8");
}
