import type { MemoryAccount } from "../limits/memory-budget.ts";
import type { StallTarget } from "../liveness/stall-detector.ts";

/** Splits received bytes into frames, and passes each frame to its connection. */
export interface Splitter {
  /** Bytes buffered for a partly received frame. */
  readonly heldBytes: number;
  /** Whether a frame is partly received. */
  readonly isPartial: boolean;
  push(chunk: Uint8Array): void;
}

/** Buffering and timeout options for connections of unary-only protocols (those without streaming calls). */
export interface FramingOptions {
  /** For clients of a binary protocol: its name. The client then reports a server that answers in another protocol. */
  readonly binaryProtocol?: string;
  /** Buffered output is written early once it has this many bytes. Default 32 KiB for clients, 4 KiB for servers. */
  readonly firstBatchBytes?: number;
}

/** Bytes at the start of a frame that must arrive promptly, as peers send them together. The rest may be slow. */
const frameStartBytes = 64;

/** Accounts for the memory of a connection's partly received frame, and reports progress to the stall detector. */
export class FrameInput implements StallTarget {
  closed = false;
  /** Number of frames received, for stall detection. */
  frames = 0;
  chunks = 0;
  readonly fault: (message: string) => void;
  readonly memory: MemoryAccount;
  #heldBytes = 0;
  #splitter: Splitter | undefined;

  constructor(fault: (message: string) => void, memory: MemoryAccount) {
    this.fault = fault;
    this.memory = memory;
  }

  get partial(): boolean {
    const heldBytes = this.#splitter?.heldBytes ?? 0;
    return heldBytes > 0 && heldBytes < frameStartBytes;
  }

  get unfinished(): boolean {
    return this.#splitter?.isPartial === true;
  }

  push(splitter: Splitter, chunk: Uint8Array): void {
    this.#splitter = splitter;
    this.chunks++;
    const heldIfIncomplete = splitter.heldBytes + chunk.length;
    splitter.push(chunk);
    if (splitter.heldBytes !== heldIfIncomplete) this.frames++;
    if (splitter.heldBytes === this.#heldBytes) return;
    this.memory.addBuffered(splitter.heldBytes - this.#heldBytes);
    this.#heldBytes = splitter.heldBytes;
    if (!this.memory.exceedsReplyLimit(0)) return;
    const max = this.memory.limitBytes;
    this.fault(`Partly received messages exceed ${max} bytes in this process (limits.maxProcessReassemblyBytes)`);
  }

  close(): void {
    this.closed = true;
    this.memory.close();
  }
}
