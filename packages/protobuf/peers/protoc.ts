import { spawnSync } from "node:child_process";

/**
 * Runs protoc with the given arguments. Prints the files of its descriptor set as JSON, and what the features mean for each field and enum
 * by its full name.
 */
const describe = `
import json, sys, tempfile
from google.protobuf import descriptor_pb2, descriptor_pool, json_format
from grpc_tools import protoc
with tempfile.NamedTemporaryFile() as out:
    args = ["protoc", "--include_imports", "--descriptor_set_out=" + out.name, *sys.argv[1:]]
    if protoc.main(args) != 0: sys.exit(1)
    files = descriptor_pb2.FileDescriptorSet.FromString(out.read()).file
pool = descriptor_pool.DescriptorPool()
settled = {}
def enum(e): settled[e.full_name] = "closed" if e.is_closed else "open"
def message(m):
    for f in m.fields:
        words = ["required" if f.is_required else "explicit" if f.has_presence else "implicit"]
        if f.is_packed: words.append("packed")
        if f.type == f.TYPE_GROUP: words.append("delimited")
        settled[f.full_name] = " ".join(words)
    for e in m.enum_types: enum(e)
    for n in m.nested_types:
        if not n.GetOptions().map_entry: message(n)
for file in files:
    pool.Add(file) if hasattr(pool, "Add") else pool.AddSerializedFile(file.SerializeToString())
    f = pool.FindFileByName(file.name)
    for m in f.message_types_by_name.values(): message(m)
    for e in f.enum_types_by_name.values(): enum(e)
print(json.dumps({"files": [json_format.MessageToDict(file) for file in files], "settled": settled}))
`;

/** The environment that `install.ts` made. @throws Error outside `npm run test:peers` */
export function installed(name: "PYTHON" | "PROTOBUFJS" | "PROTOBUF_ES" | "GRPC_PROTOS"): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`Run this by "npm run test:peers -- protobuf", which sets ${name}`);
  return value;
}

/** Runs Python, and returns what it prints. @throws Error with its standard error if it fails */
export function python(args: readonly string[], input: string | Uint8Array = ""): Buffer {
  const { status, stdout, stderr } = spawnSync(installed("PYTHON"), args, { input, maxBuffer: 2 ** 28 });
  if (status !== 0) throw new Error(stderr.toString());
  return stdout;
}

/** What protoc says of files. */
export interface Described {
  /** The descriptors of the files and their imports, as JSON. */
  readonly files: readonly { readonly name: string }[];
  /** `explicit packed` for a field, `closed` for an enum, by full name. */
  readonly settled: Readonly<Record<string, string>>;
}

/**
 * What protoc says of these files.
 *
 * @param folders where it looks for files and imports
 * @throws Error with protoc's messages if it refuses one
 */
export function describeByProtoc(folders: readonly string[], files: readonly string[]): Described {
  const includes = folders.map((folder) => `--proto_path=${folder}`);
  return JSON.parse(python(["-c", describe, ...includes, ...files]).toString()) as Described;
}

/** The folder of a Python package. */
export function pythonFolder(packageName: string): string {
  const program = `import importlib.util as u; print(list(u.find_spec("${packageName}").submodule_search_locations)[0])`;
  return python(["-c", program]).toString().trim();
}
