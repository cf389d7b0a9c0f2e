import { between, seededRandom } from "@pipit/simulation";

export const kinds = ["unary", "serverStream", "clientStream", "bidi"] as const;
export type Kind = (typeof kinds)[number];

/** The message of every method, in both directions. `id` is the index of its call in the workload. */
export interface Message {
  readonly id: number;
  readonly data: Uint8Array;
}

/** One call: the sizes of its messages in bytes, and how long each end pauses after it has read its first message. */
export interface PlannedCall {
  readonly kind: Kind;
  readonly requests: readonly number[];
  readonly replies: readonly number[];
  readonly handlerPauseMs: number;
  readonly readerPauseMs: number;
}

/** A pause that lasts until all calls without such a pause have ended. */
export const stalled: number = Number.POSITIVE_INFINITY;

export interface Workload {
  readonly name: string;
  readonly bytesPerSecond: number;
  /** The number of calls that are open at a time, not counting stalled streams. */
  readonly concurrency: number;
  readonly calls: readonly PlannedCall[];
}

/** The ranges from which a workload is drawn. */
interface Profile {
  readonly name: string;
  readonly linkSpeeds: readonly number[];
  readonly concurrencies: readonly number[];
  /** Whether all messages are large and streams have one message, so that the calls send everything at once. */
  readonly isBurst?: boolean;
  /** Whether some streams are not read until all other calls have ended. */
  readonly hasStalledStreams?: boolean;
}

const unthrottled = Number.POSITIVE_INFINITY;
const profiles: readonly Profile[] = [
  { name: "burst", linkSpeeds: [unthrottled], concurrencies: [40, 100, 300], isBurst: true },
  { name: "stalled streams", linkSpeeds: [unthrottled], concurrencies: [1, 4], hasStalledStreams: true },
  { name: "fast link", linkSpeeds: [unthrottled, 10_000_000], concurrencies: [4, 40, 300] },
  { name: "slow link", linkSpeeds: [80_000, 1_000_000], concurrencies: [1, 4, 40] },
];

const mebibyte = 1024 * 1024;
/** Sizes around HTTP/2's default frame size and window, and around gRPC's default message limit. */
const boundaries = [0, 16_384, 65_535, 4 * mebibyte];

/** Creates the workload of a seed. Consecutive seeds take turns at the profiles. A slow link is busy for a second. */
export function workloadOf(seed: number): Workload {
  const random = seededRandom(seed);
  const oneOf = <T>(values: readonly T[]): T => values[between(random, 0, values.length - 1)] as T;
  const { name, linkSpeeds, concurrencies, isBurst, hasStalledStreams } = profiles[seed % profiles.length] as Profile;
  const [bytesPerSecond, concurrency] = [oneOf(linkSpeeds), oneOf(concurrencies)];
  const totalBytes = Math.min(bytesPerSecond, (isBurst ? 48 : 12) * mebibyte);
  const largeBytes = Math.floor(totalBytes / (isBurst ? concurrency : oneOf([8, 16, 64])));

  /** Returns a generator of message sizes for one direction. Once it has used `totalBytes`, messages are small. */
  function sizeGenerator(): (isStream: boolean) => number[] {
    let leftBytes = totalBytes;
    const next = (): number => {
      const nearBoundary = Math.max(0, oneOf(boundaries) + between(random, -16, 2));
      const large = between(random, largeBytes >> 1, largeBytes);
      const wanted = isBurst ? large : oneOf([between(random, 0, 2000), large, nearBoundary]);
      if (wanted > leftBytes) return between(random, 0, 50);
      leftBytes -= wanted;
      return wanted;
    };
    return (isStream) => Array.from({ length: isStream && !isBurst ? between(random, 1, 6) : 1 }, next);
  }

  const [requestSizes, replySizes] = [sizeGenerator(), sizeGenerator()];
  const pauseMs = (): number => oneOf([0, 0, 0, between(random, 1, 200)]);
  const calls = Array.from({ length: concurrency + between(random, 4, 12) }, (): PlannedCall => {
    const kind = oneOf(kinds);
    const [requests, replies] = [requestSizes(streamsRequests(kind)), replySizes(streamsReplies(kind))];
    return { kind, requests, replies, handlerPauseMs: pauseMs(), readerPauseMs: pauseMs() };
  });
  // Six streams in each direction. Together they are about as long as the largest connection window.
  for (let count = 0; count < (hasStalledStreams ? 6 : 0); count++) {
    const long = Array.from({ length: 24 }, () => between(random, 190_000, 220_000));
    calls.push(
      { kind: "serverStream", requests: [0], replies: long, handlerPauseMs: 0, readerPauseMs: stalled },
      { kind: "clientStream", requests: long, replies: [0], handlerPauseMs: stalled, readerPauseMs: 0 },
    );
  }
  return { name, bytesPerSecond, concurrency, calls };
}

export function streamsRequests(kind: Kind): boolean {
  return kind === "clientStream" || kind === "bidi";
}

export function streamsReplies(kind: Kind): boolean {
  return kind === "serverStream" || kind === "bidi";
}
