import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const isWindows: boolean = process.platform === "win32";

/** The `skip` option of a test that sends a signal for another process to handle. */
export const noSignals: string | false = isWindows && "On Windows, a signal from another process always kills";

/** The `skip` option of a test that needs the file of a Unix socket. */
export const noSocketFiles: string | false = isWindows && "On Windows, Node has named pipes instead of socket files";

/** An unused path for `listen({ path })`: a Unix socket, or a named pipe on Windows. */
export function socketPath(): string {
  return join(isWindows ? "\\\\.\\pipe" : tmpdir(), `pipit-${randomUUID()}.sock`);
}
