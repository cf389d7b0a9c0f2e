// Tested in packages/conformance/test/protocols/read-buffers.test.ts.
import type { OnReadOpts, Socket, SocketConstructorOpts } from "node:net";
import { isNode } from "@pipit/core/internal";
import { builtin } from "../support/builtin.ts";

/** Size of the shared read buffer: large enough to save system calls, small enough to stay in the CPU cache. */
const sharedReadBytes = 128 * 1024;

/**
 * The read buffer of all sockets in the process; each read is handled before the next. By default Node allocates 64 KiB
 * off-heap per read, which triggers a full garbage collection mark about every 16 MiB.
 */
let shared: Uint8Array | undefined;

/**
 * Whether sockets may share a read buffer. Not on Windows, where the kernel takes the buffer before data arrives, and
 * not in other runtimes, which have their own `node:net`.
 */
export function canShareReads(): boolean {
  return process.platform !== "win32" && isNode;
}

/** Reads a socket into the shared buffer. Pass `onread` to `net.connect`, and pause until `onBytes` is set. */
export class SharedReads {
  readonly onread: OnReadOpts;
  /** Called with the bytes of each read, which are valid only until the callback returns. */
  onBytes: (bytes: Uint8Array) => void = () => undefined;

  constructor() {
    shared ??= Buffer.allocUnsafeSlow(sharedReadBytes);
    this.onread = {
      buffer: shared,
      callback: (count, buffer) => {
        this.onBytes(buffer.subarray(0, count));
        return true;
      },
    };
  }

  /**
   * Moves an accepted, paused socket to a new one that reads into the shared buffer, since `net.Server` has no
   * `onread`. Node's own modules pass handles to the constructor in the same way. Returns undefined if this version of
   * Node ignores the handle.
   */
  adopt(accepted: Socket): Socket | undefined {
    const owner = accepted as Socket & { _handle: unknown };
    const options = { handle: owner._handle, onread: this.onread, allowHalfOpen: true };
    const socket = new (builtin("node:net").Socket)(options as SocketConstructorOpts);
    if ((socket as typeof owner)._handle !== owner._handle) return undefined;
    owner._handle = null;
    // The server counts the accepted socket towards `maxConnections` until it is destroyed.
    return socket.pause().once("close", () => accepted.destroy());
  }
}
