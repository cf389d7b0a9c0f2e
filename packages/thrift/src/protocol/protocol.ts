import type { Writer } from "@pipit/codec";
import { describeValue } from "@pipit/codec/internal";
import { BinaryInput, BinaryOutput } from "./binary.ts";
import { CompactInput, CompactOutput } from "./compact.ts";
import type { Input } from "./input.ts";
import type { Output } from "./output.ts";

/** A Thrift protocol (encoding): binary or compact. */
export interface Protocol {
  readonly name: "binary" | "compact";
  output(writer: Writer): Output;
  input(bytes: Uint8Array, start: number, end: number, views?: boolean): Input;
}

export const binary: Protocol = {
  name: "binary",
  output: (writer) => new BinaryOutput(writer),
  input: (bytes, start, end, views) => new BinaryInput(bytes, start, end, views),
};

export const compact: Protocol = {
  name: "compact",
  output: (writer) => new CompactOutput(writer),
  input: (bytes, start, end, views) => new CompactInput(bytes, start, end, views),
};

/** Returns the protocol that the `protocol` option of `caller` names. @throws TypeError for an unknown name */
export function protocolNamed(name: unknown, caller: string): Protocol {
  if (name === undefined || name === "binary") return binary;
  if (name === "compact") return compact;
  throw new TypeError(`${caller}({ protocol }): expected binary or compact, got ${describeValue(name)}`);
}
