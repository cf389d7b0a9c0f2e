// Measures one data set in a process of its own, started by `codec.ts`. First checks that each codec gives back the same value.
import { isDeepStrictEqual } from "node:util";
import { type Contestant, type Pace, interleave } from "../support/interleave.ts";
import { settle } from "../support/settle.ts";
import { showVariedText } from "../support/show-varied-text.ts";
import { avscPeer } from "./avsc-peer.ts";
import { bebopPeer } from "./bebop-peer.ts";
import { type DataSet, dataSets } from "./data-sets.ts";
import type { Peer, Prepared } from "./peer.ts";
import { pipit, pipitAny, pipitInterpreted } from "./pipit.ts";
import { bufbuildPeer, protobufjsPeer } from "./protobuf-peers.ts";
import { schemalessPeers } from "./schemaless-peers.ts";

/** What to measure. Passed by `codec.ts`. */
export interface RowRequest {
  readonly dataSet: string;
  readonly pipit: "compiled" | "interpreted" | "any";
  /** Names of the peers to measure. Default: all. */
  readonly peers?: readonly string[] | undefined;
  /** Whether to use Pipit with all other data sets first. */
  readonly mixed: boolean;
  readonly pace: Pace;
}

/** The results of one codec. */
export interface RowResult {
  readonly name: string;
  readonly encodePerSecond: number;
  /** Pipit only: with the default `copy: true`. */
  readonly encodeCopyPerSecond: number;
  readonly decodePerSecond: number;
  readonly bytes: number;
}

/** The results of all codecs. Sent to `codec.ts`. */
export interface RowAnswer {
  readonly results: readonly RowResult[];
  /** Codecs that cannot encode the data set, with the reason. */
  readonly left: readonly string[];
}

/** The reason for a codec without a suitable type. */
const lacking = "has no such type";

const request = JSON.parse(process.argv[2] ?? "") as RowRequest;
process.send?.(await answer(request), () => process.disconnect?.());

async function answer(request: RowRequest): Promise<RowAnswer> {
  const { dataSet: name, pipit: mode, peers, mixed, pace: given } = request;
  const pace: Pace = { ...given, settle };
  const ours = { compiled: pipit, interpreted: pipitInterpreted, any: pipitAny }[mode];
  const dataSet = dataSets.find((one) => one.name === name);
  if (dataSet === undefined) throw new Error(`No data set is called ${name}`);
  if (mixed) for (const other of dataSets) if (other !== dataSet) use(ours, other);

  const others = [...schemalessPeers, protobufjsPeer, bufbuildPeer, avscPeer, bebopPeer];
  const wanted = [ours, ...others.filter((peer) => peers?.includes(peer.name) !== false)];
  const left: string[] = [];
  const ready = wanted.flatMap((peer) => {
    const made = verified(peer, dataSet);
    if (typeof made !== "string") return [{ name: peer.name, ...made }];
    if (peer === ours && made !== lacking) throw new Error(`${peer.name} failed on ${name}: ${made}`);
    left.push(`${peer.name}: ${made}`);
    return [];
  });
  const encode = await interleave(
    ready.flatMap(({ name, encode, encodeCopy, input }): Contestant[] => [
      { name, work: encode, input },
      ...(encodeCopy === undefined ? [] : [{ name: `${name} copy`, work: encodeCopy, input }]),
    ]),
    pace,
  );
  const decode = await interleave(
    ready.map((one): Contestant => ({ name: one.name, work: one.decode, input: one.bytes })),
    pace,
  );
  const results = ready.map((one) => ({
    name: one.name,
    encodePerSecond: encode.get(one.name) ?? Number.NaN,
    encodeCopyPerSecond: encode.get(`${one.name} copy`) ?? Number.NaN,
    decodePerSecond: decode.get(one.name) ?? Number.NaN,
    bytes: one.bytes.length,
  }));
  return { results, left };
}

/** Checks that a codec gives back the same value. Returns what is needed to measure it, or else the reason why it cannot be measured. */
function verified(peer: Peer, { shape, make }: DataSet): string | (Prepared & { bytes: Buffer }) {
  const value = make();
  try {
    const made = peer.prepare(shape, value);
    if (made === undefined) return lacking;
    showVariedText(made.input, made.encode);
    const bytes = Buffer.from(made.encode(made.input as never));
    // If young memory filled up during the comparison, V8 would conclude that such objects live long. It would create all later ones in old
    // memory, which takes four times as long.
    settle();
    const decoded = made.decode(bytes);
    const restored = made.restore === undefined ? decoded : made.restore(decoded);
    return isDeepStrictEqual(plainBytes(restored), plainBytes(value)) ? { ...made, bytes } : "gives back another value";
  } catch (error) {
    return error instanceof Error ? (error.message.split("\n")[0] ?? "") : String(error);
  }
}

/** Converts a `Uint8Array` to a `Buffer`, so that the two compare as equal. */
function plainBytes(value: unknown): unknown {
  return value instanceof Uint8Array ? Buffer.from(value) : value;
}

/** Uses a codec often enough that V8 optimizes it, and that the code which all types share has seen its objects. */
function use(peer: Peer, { shape, make }: DataSet): void {
  const made = peer.prepare(shape, make());
  if (made === undefined) return;
  const bytes = Buffer.from(made.encode(made.input as never));
  const times = Math.max(20, Math.min(3000, 2e6 / bytes.length));
  for (let i = 0; i < times; i++) made.decode(Buffer.from(made.encode(made.input as never)));
}
