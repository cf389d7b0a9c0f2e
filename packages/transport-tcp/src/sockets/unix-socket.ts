import { RpcError } from "@pipit/core";
import { builtin } from "../support/builtin.ts";
import { platformCode } from "../support/node-error.ts";

/** Maximum length of a Unix socket path, in bytes: the size of `sun_path` without the terminating NUL. */
const maxPathBytes = globalThis.process?.platform === "darwin" ? 103 : 107;

/** Validates a Unix socket path. @throws RpcError `invalid_argument` if it is too long or contains a NUL byte */
export function checkSocketPath(path: string): void {
  const lengthBytes = Buffer.byteLength(path);
  if (lengthBytes > maxPathBytes) {
    const reason = `the path is ${lengthBytes} bytes long, but the limit is ${maxPathBytes}`;
    throw new RpcError("invalid_argument", `Cannot listen on unix:${path}: ${reason}`);
  }
  if (path.includes("\0")) {
    const address = JSON.stringify(`unix:${path}`);
    throw new RpcError("invalid_argument", `Cannot listen on ${address}: the path contains a NUL byte`);
  }
}

/** After a failed listen on Windows, throws if the path is not that of a named pipe. libuv reports that as `EACCES`. */
export function checkPipeName(path: string): void {
  if (/^[\\/]{2}[.?][\\/]pipe[\\/]./iu.test(path)) return;
  const reason = "on Windows, the path must be that of a named pipe, such as //./pipe/orders";
  throw new RpcError("invalid_argument", `Cannot listen on unix:${path}: ${reason}`);
}

/** After a failed listen, throws `ENOENT` if the socket's directory is missing. libuv reports that as `EACCES`. */
export async function checkSocketDirectory(path: string): Promise<void> {
  await builtin("node:fs").promises.stat(path.slice(0, path.lastIndexOf("/") + 1) || ".");
}

/** Removes the socket file of a dead process. Never removes a live socket, or a file that is not a socket. */
export async function removeStaleSocket(path: string): Promise<boolean> {
  const { promises: files } = builtin("node:fs");
  const before = await files.lstat(path).catch(() => undefined);
  if (before === undefined) return true;
  if (!before.isSocket() || (await isListening(path))) return false;
  // Another process may have replaced the file meanwhile, so compare the inode before removing it.
  const now = await files.lstat(path).catch(() => undefined);
  if (now === undefined) return true;
  if (now.ino !== before.ino) return false;
  await files.unlink(path);
  return true;
}

/** Whether a process listens on the path. Any error other than `ECONNREFUSED` counts as listening. */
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
