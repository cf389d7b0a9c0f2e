// Measures one message in a process of its own, started by `protobuf.ts`. First checks that all implementations write the same bytes.
import assert from "node:assert/strict";
import { type Pace, interleave } from "../support/interleave.ts";
import { settle } from "../support/settle.ts";
import { showVariedText } from "../support/show-varied-text.ts";
import { implementationsFor } from "./implementations.ts";
import { messages } from "./messages.ts";

/** What to measure. Passed by `protobuf.ts`. */
export interface RowRequest {
  readonly name: string;
  readonly pace: Pace;
}

/** The results of one implementation, in nanoseconds for one message. */
export interface RowResult {
  readonly name: string;
  readonly encodeNs: number;
  readonly sharedNs: number;
  readonly decodeNs: number;
  readonly bytes: number;
}

const request = JSON.parse(process.argv[2] ?? "") as RowRequest;
process.send?.(await measure(request), () => process.disconnect?.());

async function measure({ name, pace: given }: RowRequest): Promise<RowResult[]> {
  const message = messages.find((one) => (one.id ?? one.name) === name);
  if (message === undefined) throw new Error(`No message is called ${name}`);
  const pace = { ...given, settle };
  const all = implementationsFor(message);
  for (const { input, encode, decode } of all) showVariedText(input, (varied) => decode(Buffer.from(encode(varied))));
  const written = all.flatMap(({ encode, encodeShared = encode, input }) =>
    [encode, encodeShared].map((write) => Buffer.from(write(input as never))),
  );
  const [bytes = Buffer.alloc(0)] = written;
  for (const other of written) assert.deepEqual(other, bytes);
  assert.deepEqual(all[0]?.decode(bytes), message.ours ?? message.value);
  const encode = await interleave(
    all.flatMap((one) => [
      { name: one.name, work: one.encode, input: one.input },
      ...(one.encodeShared === undefined
        ? []
        : [{ name: `${one.name} shared`, work: one.encodeShared, input: one.input }]),
    ]),
    pace,
  );
  const decode = await interleave(
    all.map((one) => ({ name: one.name, work: one.decode, input: bytes })),
    pace,
  );
  return all.map((one) => ({
    name: one.name,
    encodeNs: 1e9 / (encode.get(one.name) ?? Number.NaN),
    sharedNs: 1e9 / (encode.get(`${one.name} shared`) ?? encode.get(one.name) ?? Number.NaN),
    decodeNs: 1e9 / (decode.get(one.name) ?? Number.NaN),
    bytes: bytes.length,
  }));
}
