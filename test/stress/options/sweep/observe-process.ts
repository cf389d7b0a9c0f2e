import dgram from "node:dgram";
import net from "node:net";
import zlib from "node:zlib";
import { intercept } from "./intercept.ts";
import type { Trial } from "./trial.ts";

/** Reports the I/O, warnings and crashes of this process to the current trial. */
export function observeProcess(current: () => Trial): void {
  observeSockets(current);
  observeZlib(current);
  observeWarnings(current);
  console.log = console.error = (...parts) => current().log(parts.join(" "));
  process.on("uncaughtException", (error) => (current().crash ??= String(error)));
}

function observeSockets(current: () => Trial): void {
  function observe<Owner extends object>(
    owner: Owner,
    name: string,
    onCall?: (args: unknown[], receiver: Owner) => unknown,
  ): void {
    intercept(owner, name, (original, args, receiver) => {
      current().clock.onActivity();
      onCall?.(args, receiver);
      return original(...args);
    });
  }
  for (const name of ["emit", "_write", "_writev"]) observe(net.Socket.prototype, name);
  observe(net.Socket.prototype, "connect", (_, socket) => current().sockets.push(socket));
  observe(
    net.Server.prototype,
    "emit",
    ([event, socket]) => event === "connection" && current().sockets.push(socket as net.Socket),
  );
  observe(net.Socket.prototype, "write", ([chunk]) => current().writes.push(chunk as string | Uint8Array));
  observe(dgram.Socket.prototype, "emit");
  observe(dgram.Socket.prototype, "send", () => current().datagramCount++);
}

function observeZlib(current: () => Trial): void {
  for (const name of ["gzip", "gunzip", "deflate", "inflate", "zstdCompress", "zstdDecompress"]) {
    if (!(name in zlib)) continue;
    intercept(zlib, name, (original, args) => {
      const done = args.pop() as (...result: unknown[]) => void;
      original(...args, (...result: unknown[]) => {
        resume();
        done(...result);
      });
      const resume = current().clock.pause();
    });
  }
}

/**
 * Pipit adds the topic of a warning to a private set just before it warns, so that it warns once per process. Removing
 * that topic after a trial lets the next trial see its own warning, without a process for each of thousands.
 */
function observeWarnings(current: () => Trial): void {
  let last: { readonly set: Set<unknown>; readonly topic: string } | undefined;
  intercept(Set.prototype, "add", (add, [topic], set) => {
    if (typeof topic === "string") last = { set, topic };
    return add(topic);
  });
  process.emitWarning = (warning) => {
    const added = last;
    current().warnings.push(String(warning));
    if (added !== undefined && String(warning).includes(added.topic))
      current().defer(() => added.set.delete(added.topic));
  };
}
