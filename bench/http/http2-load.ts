/** Generates load over HTTP/2 with TLS. Like a user's browser, each connection has one call at a time. */
import { type ClientHttp2Session, connect } from "node:http2";
import type { RunningSide } from "../support/compare.ts";
import type { Post } from "./load.ts";

type Sent = Omit<Post, "replyBytes">;

/** Opens `count` connections, each of which repeats one of the `posts`. `ca` is the server's certificate. */
export function http2Load(posts: readonly Post[], count: number, ca: Buffer): Pick<RunningSide, "run" | "stop"> {
  const connections = Array.from({ length: count }, (_, i) => {
    const post = posts[i % posts.length] as Post;
    return { post, session: open(post, ca) };
  });
  return {
    async run(calls) {
      let started = 0;
      const repeating = connections.map(async ({ post, session }) => {
        while (started++ < calls) {
          const { status, body } = await exchange(session, post);
          if (status !== 200 || body.length !== post.replyBytes)
            throw new Error(`Expected a reply of ${post.replyBytes} bytes, got: ${body.toString("utf8", 0, 500)}`);
        }
      });
      await Promise.all(repeating);
    },
    stop() {
      for (const { session } of connections) session.destroy();
    },
  };
}

/** Sends one request on a connection of its own. */
export async function postOverHttp2(post: Sent, ca: Buffer): Promise<Response> {
  const session = open(post, ca);
  try {
    const { status, body } = await exchange(session, post);
    return new Response(body.toString(), { status });
  } finally {
    session.close();
  }
}

function open({ url }: Sent, ca: Buffer): ClientHttp2Session {
  // The error of a session also fails its open streams, and any later request.
  return connect(url, { ca }).on("error", () => {});
}

function exchange(
  session: ClientHttp2Session,
  { url, headers, body }: Sent,
): Promise<{ status: number; body: Buffer }> {
  return new Promise((resolve, reject) => {
    const request = { ":method": "POST", ":path": new URL(url).pathname, "content-length": Buffer.byteLength(body) };
    const chunks: Buffer[] = [];
    let status = 0;
    session
      .request({ ...request, ...headers })
      .on("response", (response) => (status = response[":status"] ?? 0))
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("close", () => resolve({ status, body: Buffer.concat(chunks) }))
      .on("error", reject)
      .end(body);
  });
}
