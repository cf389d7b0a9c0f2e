import { join } from "node:path";
import { installedFromConda } from "../../../../tooling/tools.ts";

/** The newest compiler that conda-forge has. */
const version = "0.22.0";

/** `THRIFT` is Thrift's compiler. */
export async function install(): Promise<{ THRIFT: string }> {
  const programs = await installedFromConda(`thrift-compiler-${version}`, [`thrift-compiler=${version}`]);
  return { THRIFT: join(programs, "thrift") };
}
