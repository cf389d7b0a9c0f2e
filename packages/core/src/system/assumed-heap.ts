// `#heap` in a web page, whose runtime does not report its heap.

/** The used size of the JavaScript heap, and the size to which it may grow. */
export interface HeapStatistics {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** The heap that is assumed in runtimes that do not report theirs. */
export function heapStatistics(): HeapStatistics {
  return { usedBytes: 0, limitBytes: 2 ** 31 };
}
