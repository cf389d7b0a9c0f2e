import { CompilingCodec, type CompilingOptions } from "@pipit/formats/internal";
import type { StructPlan } from "../match/plan.ts";
import type { Input } from "../protocol/input.ts";
import type { Protocol } from "../protocol/protocol.ts";
import { compileDecoder, compileEncoder } from "./generate/compile.ts";
import { readStruct } from "./interpret/read-value.ts";
import { writeStruct } from "./interpret/write-value.ts";

/** Encodes and decodes one Thrift struct type, with generated code or with the interpreter. */
export class StructCodec extends CompilingCodec<Input> {
  constructor(protocol: Protocol, plan: StructPlan, options?: CompilingOptions) {
    super(
      {
        write: (writer, value) => writeStruct(protocol.output(writer), plan, value),
        input: protocol.input,
        read(from) {
          const value = readStruct(from, plan);
          from.finish();
          return value;
        },
        compileEncoder: () => compileEncoder(protocol, plan),
        compileDecoder: () => compileDecoder(protocol, plan),
      },
      options,
    );
  }
}
