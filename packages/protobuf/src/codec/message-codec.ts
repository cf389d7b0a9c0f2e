import { CompilingCodec, type CompilingOptions } from "@pipit/formats/internal";
import type { ValuePlan } from "../match/plan.ts";
import { compileDecoder } from "./generate/decoder-generator.ts";
import { compileEncoder } from "./generate/encoder-generator.ts";
import { createNodes } from "./nodes/create-nodes.ts";
import { Input } from "./wire/input.ts";
import { Output } from "./wire/output.ts";

/** Encodes and decodes one Protobuf message type, with generated code or with the interpreter. */
export class MessageCodec extends CompilingCodec<Input> {
  constructor(plan: ValuePlan, options?: CompilingOptions) {
    const message = createNodes()(plan);
    if (!message.isMessage) throw new TypeError("Protobuf can encode only messages");
    super(
      {
        write: (writer, value) => message.writeFields(new Output(writer), value),
        input: (bytes, start, end, views) => new Input(bytes, start, end, views),
        read: (from) => message.readPieces(from, [from.pos, from.end]),
        compileEncoder: () => compileEncoder(plan),
        compileDecoder: () => compileDecoder(plan),
      },
      options,
    );
  }
}
