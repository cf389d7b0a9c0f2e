import type { CompiledDecoder, CompiledEncoder } from "@pipit/formats/internal";
import type { StructPlan } from "../../match/plan.ts";
import type { Protocol } from "../../protocol/protocol.ts";
import { fromCompact, type WireType } from "../../protocol/wire-type.ts";
import { binaryDialect } from "./binary-dialect.ts";
import { compactDialect } from "./compact-dialect.ts";
import { DecoderGenerator, type KeepField } from "./decoder-generator.ts";
import { EncoderGenerator } from "./encoder-generator.ts";

const dialects = { binary: binaryDialect, compact: compactDialect } as const;

/** Generates and compiles the JavaScript function that encodes a Thrift struct in the given protocol. */
export function compileEncoder({ name }: Protocol, plan: StructPlan): CompiledEncoder | undefined {
  const dialect = dialects[name];
  const generator = new EncoderGenerator(dialect);
  const write = generator.functionOf(plan);
  return generator.source.compile(dialect.encoderFunctions(generator.source), `${write}(v,p,1)`);
}

/** Generates and compiles the JavaScript function that decodes a Thrift struct in the given protocol. */
export function compileDecoder(protocol: Protocol, plan: StructPlan): CompiledDecoder | undefined {
  const isCompact = protocol.name === "compact";
  const skip = (bytes: Uint8Array, start: number, end: number, type: number): number => {
    const from = protocol.input(bytes, start, end);
    from.skip((isCompact ? fromCompact(type) : type) as WireType);
    return from.pos;
  };
  const keep: KeepField = (bytes, start, end, key, fields) => {
    const from = protocol.input(bytes, start, end);
    from.resumeField(key);
    fields.add(from);
    return from.pos;
  };
  const dialect = dialects[protocol.name];
  const generator = new DecoderGenerator(dialect, skip, keep);
  const readStruct = generator.functionOf(plan);
  return generator.source.compile(dialect.decoderFunctions, `const v=${readStruct}(p,1);\nif(P!==end)bad();`);
}
