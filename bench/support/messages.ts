import type { ChildProcess } from "node:child_process";
import { once } from "node:events";

/** Resolves with the next message from a child process. Rejects if the process ends first. */
export async function next<T>(child: ChildProcess): Promise<T> {
  const settled = new AbortController();
  const { signal } = settled;
  const ended = once(child, "exit", { signal }).then(() => Promise.reject(new Error("The process ended")));
  try {
    const [message] = (await Promise.race([once(child, "message", { signal }), ended])) as [T];
    return message;
  } finally {
    ended.catch(() => {});
    settled.abort();
  }
}
