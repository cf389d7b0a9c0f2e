import { decodeText } from "@pipit/idl/internal";
import { matchService, type Proto, type ReadFile, readProto } from "@pipit/protobuf";
import { exportProto } from "./export-proto.ts";
import type { IdlFormat } from "../format.ts";
import { importProto } from "./import-proto.ts";
import { protoBreaks } from "./proto-breaks.ts";
import { contractsIn } from "./proto-package.ts";
import { unsentFields } from "./unsent-fields.ts";

const readIn = (path: string, read: ReadFile): Proto => readProto(path, read, process.cwd());

/** `.proto` files, of Protobuf and gRPC. */
export const protoFormat: IdlFormat = {
  importFile: (path, read, options) => importProto(readIn(path, read), path.replace(/^.*[\\/]/, ""), options),
  exportFile(module, path, read) {
    const old = read(path);
    const parse = (text: string): Proto => {
      const bytes = new TextEncoder().encode(text);
      return readIn(path, (name) => (name === path ? bytes : read(name)));
    };
    return exportProto(module, old && decodeText(old), parse);
  },
  misfits(module, path, read) {
    const proto = readIn(path, read);
    const { contracts } = contractsIn(proto.files[0], module.contracts);
    return contracts.flatMap((contract) => matchService(contract, proto).misfits);
  },
  breaks(module, path, read, readOld) {
    const [old, now] = [readIn(path, readOld), readIn(path, read)];
    const { contracts } = contractsIn(now.files[0], module.contracts);
    return [...protoBreaks(old, now), ...unsentFields(contracts, old, now)];
  },
};
