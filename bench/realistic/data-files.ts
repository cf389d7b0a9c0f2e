import { writeFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";
import { protoPath } from "./install.ts";
import { makeProtobufjsRequests } from "./protobufjs-requests.ts";
import { makeRecords } from "./records.ts";

/** The paths of the data for the programs in Go and Rust. */
export interface DataFiles {
  /** One `Page`. */
  readonly records: string;
  /** Messages of the type `Small`, each after its length. */
  readonly requests: string;
}

/** Writes the data of records.ts into `folder`, as Protobuf. */
export function writeDataFiles(folder: string): DataFiles {
  const types = protobuf.loadSync(protoPath);
  const files = { records: join(folder, "records.bin"), requests: join(folder, "requests.bin") };
  writeFileSync(files.records, types.lookupType("Page").encode({ records: makeRecords() }).finish());
  const requests = makeProtobufjsRequests().map((each) => types.lookupType("Small").encodeDelimited(each).finish());
  writeFileSync(files.requests, Buffer.concat(requests));
  return files;
}
