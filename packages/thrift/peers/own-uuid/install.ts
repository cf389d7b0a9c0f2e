import { join } from "node:path";
import { installedFromConda, installedPython } from "../../../../tooling/tools.ts";

/** Later compilers reserve the word `uuid`. */
const version = "0.16.0";

/** `THRIFT` is Thrift's compiler, and `PYTHON` has its library. */
export async function install(): Promise<Record<"THRIFT" | "PYTHON", string>> {
  const [programs, python] = await Promise.all([
    installedFromConda(`thrift-compiler-${version}`, [`thrift-compiler=${version}`]),
    installedPython("thrift", ["thrift==0.25.0"]),
  ]);
  return { THRIFT: join(programs, "thrift"), PYTHON: python };
}
