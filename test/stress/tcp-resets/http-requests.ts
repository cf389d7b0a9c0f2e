// Every kind of request and response over HTTP.
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { channel, isRpcError } from "pipit";
import { createFetchClient } from "pipit/http/client";
import { type Clients, type RawRequest, timeoutMs } from "./http-clients.ts";
import type { Feature } from "./http-mounts.ts";
import { basePath, Echo, listedOrigin, maxMessageBytes, Notes, uploadedItems } from "./http-server.ts";

/** A kind of request. */
export interface RequestKind {
  readonly name: string;
  readonly needs?: readonly Feature[];
  /** The result of `send`, unless it rejects. */
  readonly expected: unknown;
  /** Rejects if a connection is lost or refused. Otherwise it ends or cancels its calls. */
  send(clients: Clients): Promise<unknown>;
}

/** The failure of a third-party client. That of Pipit's clients is an `RpcError` with the code `unavailable`. */
export class ConnectionLost extends Error {}

type Note = { readonly text: string };

const note = { text: "a" };
/** Several reads of a socket, and more than HTTP/2's default window. */
const large = { text: "x".repeat(70_000) };
/** Long enough to be compressed. */
const medium = { text: "x".repeat(2000) };
const json = JSON.stringify(note);
const uploaded = Array.from({ length: uploadedItems }, () => ({ text: "x".repeat(30_000) }));
const needsSocket = ["HTTP/1.1 in plain text"] as const;

/** The kinds of request of the table. */
export const requestKinds: readonly RequestKind[] = [
  { name: "a unary call", expected: note, send: ({ connect }) => connect.service(Notes).echo(note) },
  { name: "a large reply", expected: large, send: ({ connect }) => connect.service(Notes).echo(large) },
  { name: "a compressed call", expected: large, send: ({ connect }) => connect.service(Notes).zip(large) },
  { name: "an error", expected: "aborted", send: ({ connect }) => connect.service(Notes).fail(note).catch(codeOf) },
  {
    name: "a call that hangs",
    expected: note,
    send({ connect }) {
      const notes = connect.service(Notes);
      return whileHanging(
        (signal) => notes.hang(note, { signal }),
        () => notes.echo(note),
      );
    },
  },
  {
    name: "a compressed stream",
    expected: [medium, medium, medium],
    send: ({ connect }) => toArray(connect.service(Notes).list(medium)),
  },
  { name: "a subscription", expected: note, send: ({ connect }) => firstOf(connect.service(Notes).subscribe(note)) },
  {
    name: "an upload",
    expected: { text: String(uploadedItems) },
    send: ({ connect }) => connect.service(Notes).upload(uploaded),
  },
  {
    name: "a bidirectional stream",
    needs: ["full duplex"],
    expected: [note, note],
    send: ({ connect }) => converse((notes) => connect.service(Notes).chat(notes)),
  },
  { name: "a Thrift call", expected: "a", send: ({ thrift }) => thrift.service(Echo).say(note) },

  {
    name: "a fetch client's call",
    needs: needsSocket,
    expected: note,
    send: (clients) => fetching(clients).echo(note),
  },
  {
    name: "a fetch client's file",
    needs: needsSocket,
    expected: large.text,
    send: (clients) => fetching(clients).read({ file: new File([large.text], "a.txt") }),
  },
  {
    name: "a fetch client's stream",
    needs: needsSocket,
    expected: [note, note, note],
    send: (clients) => toArray(fetching(clients).list(note)),
  },
  {
    name: "a fetch client's subscription",
    needs: needsSocket,
    expected: note,
    send: (clients) => firstOf(fetching(clients).subscribe(note)),
  },

  statusKind("a gRPC-Web call", 200, "/resets.Notes/echo", {
    headers: { "content-type": "application/grpc-web+json" },
    body: `\0\0\0\0${String.fromCharCode(json.length)}${json}`,
  }),
  statusKind(
    "100 Continue",
    200,
    "/resets.Notes/echo",
    { headers: { expect: "100-continue" }, body: json },
    needsSocket,
  ),
  statusKind("a health probe", 200, "/readyz", { method: "GET" }),
  statusKind("a CORS preflight", 204, "/resets.Notes/echo", { method: "OPTIONS", headers: { origin: listedOrigin } }),
  statusKind("another origin", 403, "/resets.Notes/echo", { headers: { origin: "https://other.example" }, body: json }),
  statusKind("an unknown method", 404, "/resets.Notes/unknown", { body: json }),
  statusKind("an unsupported verb", 405, "/resets.Notes/echo", { method: "PUT", body: json }),
  {
    name: "a body that is too large",
    expected: "resource_exhausted",
    send: ({ thrift }) =>
      thrift
        .service(Echo)
        .say({ text: "x".repeat(maxMessageBytes) })
        .catch(codeOf),
  },
  {
    name: "pipelined requests",
    needs: needsSocket,
    expected: [200, 200, 200],
    send: (clients) => statusesOf(clients.write(post("") + post("") + post("connection: close\r\n")), 3),
  },
  {
    name: "a malformed request",
    needs: needsSocket,
    expected: [400],
    send: (clients) => statusesOf(clients.write("POST / HTTP/1.1\r\nno header\r\n\r\n"), 1),
  },

  {
    name: "a WebSocket's call",
    needs: ["WebSockets"],
    expected: note,
    send: ({ webSocket }) => webSocket.service(Notes).echo(note),
  },
  {
    name: "a WebSocket's subscription",
    needs: ["WebSockets"],
    expected: note,
    send: ({ webSocket }) => firstOf(webSocket.service(Notes).subscribe(note)),
  },
  {
    name: "a handshake of another origin",
    needs: ["WebSockets", ...needsSocket],
    expected: [403],
    send: (clients) => statusesOf(clients.write(handshake(basePath, "origin: https://other.example\r\n")), 1),
  },
  {
    name: "a handshake that the locals refuse",
    needs: ["locals"],
    expected: [401],
    send: (clients) => statusesOf(clients.write(handshake(basePath, "x-refuse: 1\r\n")), 1),
  },
  {
    name: "an unclaimed upgrade",
    needs: ["several listeners"],
    expected: note,
    send(clients) {
      // The upgrade gets no response, so the reset comes with those of another connection.
      clients.write(handshake("/unclaimed", ""));
      return clients.webSocket.service(Notes).echo(note);
    },
  },
];

function statusKind(
  name: string,
  expected: number,
  path: string,
  request: RawRequest,
  needs: readonly Feature[] = [],
): RequestKind {
  const lost = (cause: unknown): Promise<never> => Promise.reject(new ConnectionLost("The request failed", { cause }));
  return { name, needs, expected, send: (clients) => clients.statusOf(path, request).catch(lost) };
}

function fetching({ url }: Clients) {
  return createFetchClient(Notes, { url, timeoutMs });
}

function post(headers: string): string {
  const content = `content-type: application/json\r\ncontent-length: ${json.length}\r\n`;
  return `POST ${basePath}/resets.Notes/echo HTTP/1.1\r\nhost: a\r\n${content}${headers}\r\n${json}`;
}

function handshake(path: string, headers: string): string {
  const upgrade = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-protocol: pipit.v1\r\n";
  const version = `sec-websocket-version: 13\r\nsec-websocket-key: ${"A".repeat(22)}==\r\n`;
  return `GET ${path} HTTP/1.1\r\nhost: a\r\n${upgrade}${version}${headers}\r\n`;
}

/** Reads until the server closes the connection, and returns the statuses of its `count` responses. */
async function statusesOf(socket: Socket, count: number): Promise<number[]> {
  const received = await text(socket).catch(() => "");
  const statuses = Array.from(received.matchAll(/HTTP\/1.1 (\d{3}) /g), ([, status]) => Number(status));
  if (statuses.length < count) throw new ConnectionLost(`Received ${statuses.length} of ${count} responses`);
  return statuses;
}

/** The code of an error that the server has sent. */
function codeOf(error: unknown): string {
  if (isRpcError(error) && error.code !== "unavailable") return error.code;
  throw error;
}

/** Returns the result of `other`, whose responses bring the reset while `hang` waits. */
async function whileHanging<T>(hang: (signal: AbortSignal) => Promise<unknown>, other: () => Promise<T>): Promise<T> {
  const done = new AbortController();
  const hanging = Promise.allSettled([hang(done.signal)]);
  try {
    await other();
    return await other();
  } finally {
    done.abort();
    await hanging;
  }
}

async function toArray(notes: AsyncIterable<Note>): Promise<Note[]> {
  const all: Note[] = [];
  for await (const one of notes) all.push(one);
  return all;
}

async function firstOf(notes: AsyncIterable<Note>): Promise<Note | undefined> {
  for await (const one of notes) return one;
  return undefined;
}

/** Sends two notes, the second after the reply to the first. */
async function converse(chat: (notes: AsyncIterable<Note>) => AsyncIterable<Note>): Promise<Note[]> {
  const input = channel<Note>();
  const replies: Note[] = [];
  await input.send(note);
  for await (const reply of chat(input)) {
    if (replies.push(reply) === 1) await input.send(note);
    else input.close();
  }
  return replies;
}
