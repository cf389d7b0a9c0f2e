import { decodeText } from "@pipit/idl/internal";
import { matchService, readThrift, type Thrift } from "@pipit/thrift";
import type { IdlFormat } from "../format.ts";
import { exportThrift } from "./export-thrift.ts";
import { importThrift } from "./import-thrift.ts";
import { contractsIn } from "./package.ts";
import { thriftBreaks } from "./thrift-breaks.ts";
import { unsentFields } from "./unsent-fields.ts";

/** `.thrift` files, of Apache Thrift. */
export const thriftFormat: IdlFormat = {
  importFile: (path, read, options) => importThrift(readThrift(path, read), path.replace(/^.*[\\/]/, ""), options),
  exportFile(module, path, read) {
    const old = read(path);
    const parse = (text: string): Thrift => {
      const bytes = new TextEncoder().encode(text);
      return readThrift(path, (name) => (name === path ? bytes : read(name)));
    };
    return exportThrift(module, old && decodeText(old), parse);
  },
  misfits(module, path, read) {
    const thrift = readThrift(path, read);
    const { contracts } = contractsIn(thrift.files[0], module.contracts);
    return contracts.flatMap((contract) => matchService(contract, thrift).misfits);
  },
  breaks(module, path, read, readOld) {
    const [old, now] = [readThrift(path, readOld), readThrift(path, read)];
    const { contracts } = contractsIn(now.files[0], module.contracts);
    return [...thriftBreaks(old, now), ...unsentFields(contracts, old, now)];
  },
};
