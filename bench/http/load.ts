/** Generates HTTP/1.1 load over connections that outlast a slice. It works on bytes, so that it costs less than any server. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { RunningSide } from "../support/compare.ts";

/** A POST request, and the size of the response body that it must get. */
export interface Post {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly replyBytes: number;
}

/** Node's servers close a connection after five idle seconds. An older one is replaced before that can cut a request. */
const maxIdleMs = 3000;

/** Opens `count` connections, each of which repeats one of the `posts`. */
export function httpLoad(posts: readonly Post[], count: number): Pick<RunningSide, "run" | "stop"> {
  const connections = Array.from({ length: count }, (_, i) => connectionFor(posts[i % posts.length] as Post));
  return {
    async run(calls) {
      let started = 0;
      await Promise.all(connections.map((connection) => connection.repeat(() => started++ < calls)));
    },
    stop() {
      for (const connection of connections) connection.close();
    },
  };
}

function connectionFor({ url, headers, body, replyBytes }: Post) {
  const { host, hostname, port, pathname, search } = new URL(url);
  const fields = Object.entries({ ...headers, host, "content-length": Buffer.byteLength(body) });
  const request = Buffer.from(
    `POST ${pathname}${search} HTTP/1.1\r\n${fields.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n${body}`,
  );
  let socket: Socket | undefined;
  let usedAtMs = Number.NEGATIVE_INFINITY;
  return {
    close: () => socket?.destroy(),
    /** Sends the request again after each response, while `hasMore` returns true. */
    async repeat(hasMore: () => boolean): Promise<void> {
      if (socket === undefined || performance.now() - usedAtMs > maxIdleMs) {
        socket?.destroy();
        socket = connect({ host: hostname, port: Number(port), noDelay: true });
        await once(socket, "connect");
      }
      await exchange(socket, request, replyBytes, hasMore);
      usedAtMs = performance.now();
    },
  };
}

function exchange(socket: Socket, request: Buffer, replyBytes: number, hasMore: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    let received: Buffer | undefined;
    const onClose = (): void => reject(new Error("The server closed a connection"));
    const onData = (chunk: Buffer): void => {
      received = received === undefined ? chunk : Buffer.concat([received, chunk]);
      const bytes = bodyBytes(received);
      if (bytes === undefined) return;
      if (bytes === replyBytes && received.toString("latin1", 9, 12) === "200") send();
      else reject(new Error(`Expected a reply of ${replyBytes} bytes, got: ${received.toString("utf8", 0, 500)}`));
    };
    const send = (): void => {
      received = undefined;
      if (hasMore()) socket.write(request);
      else {
        socket.off("data", onData).off("error", reject).off("close", onClose);
        resolve();
      }
    };
    socket.on("data", onData).on("error", reject).on("close", onClose);
    send();
  });
}

/** The size of a response's body, or undefined while the response is incomplete. */
function bodyBytes(response: Buffer): number | undefined {
  const start = response.indexOf("\r\n\r\n") + 4;
  if (start < 4) return undefined;
  const length = /\r\ncontent-length: *(\d+)/i.exec(response.toString("latin1", 0, start))?.[1];
  if (length !== undefined) return response.length - start < Number(length) ? undefined : response.length - start;
  for (let [offset, total] = [start, 0]; ;) {
    const lineEnd = response.indexOf("\r\n", offset);
    if (lineEnd < 0) return undefined;
    const size = Number.parseInt(response.toString("latin1", offset, lineEnd), 16);
    offset = lineEnd + 2 + size + 2;
    if (offset > response.length) return undefined;
    if (!(size > 0)) return total;
    total += size;
  }
}
