import type { HpackDecoder, Interpret, CachedBlock } from "./hpack-decoder.ts";

/** Remembers the last decoded header block, such as request headers. The next is usually identical: no cache search. */
export class LastBlockCache<T> {
  readonly #decoder: HpackDecoder;
  readonly #interpret: Interpret<T>;
  readonly #suitsFastPath: (result: T) => boolean;
  #last: CachedBlock<T> | undefined = undefined;

  constructor(decoder: HpackDecoder, interpret: Interpret<T>, suitsFastPath: (result: T) => boolean) {
    this.#decoder = decoder;
    this.#interpret = interpret;
    this.#suitsFastPath = suitsFastPath;
  }

  /** Returns the already parsed headers for the encoded block `bytes[start … end)`; undefined if none are usable. */
  find(bytes: Uint8Array, start: number, end: number): T | undefined {
    const last = this.#last;
    return last !== undefined && this.#decoder.isSame(last, bytes, start, end)
      ? last.result
      : this.#search(bytes, start, end);
  }

  #search(bytes: Uint8Array, start: number, end: number): T | undefined {
    const known = this.#decoder.recall(bytes, start, end, this.#interpret);
    if (known === undefined || !this.#suitsFastPath(known.result)) return undefined;
    this.#last = known;
    return known.result;
  }
}
