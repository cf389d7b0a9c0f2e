/** What a program sends when it is ready. A later program gets what the earlier ones have sent, as JSON in its argument. */
export type Ports = Readonly<Record<string, number>>;

export type Command =
  /** Only for the caller, which answers with the number of calls that it has made in all. */
  | { readonly type: "call"; readonly forMs: number; readonly callsPerSecond: number }
  | { readonly type: "sample" }
  | { readonly type: "census" };

/** The memory of a process after a forced collection. */
export interface Sample {
  /** The heap without V8's compiled code, and the memory of buffers. */
  readonly retainedBytes: number;
  readonly codeBytes: number;
  readonly residentBytes: number;
}
