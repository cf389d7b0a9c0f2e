import { RpcError } from "@pipit/core";
import { builtin } from "../support/builtin.ts";
import { platformCode } from "../support/node-error.ts";

/** Longest path of a Unix socket, in bytes: the size of the field in `sockaddr_un` without its closing zero. */
const maxPathBytes = globalThis.process?.platform === "darwin" ? 103 : 107;

/** @throws RpcError `invalid_argument` if the path is too long for the system, or would be cut off at a zero byte */
export function checkSocketPath(path: string): void {
  const lengthBytes = Buffer.byteLength(path);
  if (lengthBytes > maxPathBytes) {
    throw new RpcError(
      "invalid_argument",
      `Cannot listen on unix:${path}: the path has ${lengthBytes} bytes, and a socket's path may have ${maxPathBytes}`,
    );
  }
  if (path.includes("\0")) {
    throw new RpcError(
      "invalid_argument",
      `Cannot listen on ${JSON.stringify(`unix:${path}`)}: the path holds a zero byte`,
    );
  }
}

/**
 * Called after listening has failed. For a missing directory the system's error would be a missing permission (libuv translates it).
 *
 * @throws Error of the system if the directory of the path does not exist
 */
export async function checkSocketDirectory(path: string): Promise<void> {
  await builtin("node:fs").promises.stat(path.slice(0, path.lastIndexOf("/") + 1) || ".");
}

/**
 * Removes a socket file that a process left behind when it died. Never removes a socket on which a process listens, or a file that is not a
 * socket.
 */
export async function removeStaleSocket(path: string): Promise<boolean> {
  const { promises: files } = builtin("node:fs");
  const before = await files.lstat(path).catch(() => undefined);
  if (before === undefined) return true;
  if (!before.isSocket() || (await isListening(path))) return false;
  // Another process may have replaced the file since: removes it only if it is the one that was tested.
  const now = await files.lstat(path).catch(() => undefined);
  if (now === undefined) return true;
  if (now.ino !== before.ino) return false;
  await files.unlink(path);
  return true;
}

/** Whether a process listens at the path. Only a refused connection says no; any other error counts as yes. */
function isListening(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = builtin("node:net").connect({ path });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", (error) => resolve(platformCode(error) !== "ECONNREFUSED"));
  });
}
