import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

/** A server of another implementation, in a process of its own. */
export interface PeerServer extends Disposable {
  readonly address: string;
  stop(): void;
}

/** Starts a server that prints its port, and ends when its input does. By default, it runs in this folder. */
export async function startPeer(
  program: string,
  args: readonly string[],
  cwd: string = fileURLToPath(new URL(".", import.meta.url)),
): Promise<PeerServer> {
  const server = spawn(program, args, { cwd, stdio: ["pipe", "pipe", "inherit"] });
  const [line] = (await once(server.stdout, "data")) as [Buffer];
  const stop = (): void => void server.stdin.end();
  return { address: `127.0.0.1:${line.toString().trim()}`, stop, [Symbol.dispose]: stop };
}
