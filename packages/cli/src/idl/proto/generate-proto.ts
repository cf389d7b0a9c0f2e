import type { ReadFile } from "@pipit/idl/internal";
import { readProto } from "@pipit/protobuf";
import type { ImportOptions } from "../contract-writer.ts";
import { importProto } from "./import-proto.ts";

/** Returns the source of the module that `pipit generate` writes for `.proto` files. */
export function generateProto([path = ""]: readonly string[], read: ReadFile, options: ImportOptions): string {
  return importProto(readProto(path, read, process.cwd()), path.replace(/^.*[\\/]/, ""), options);
}
