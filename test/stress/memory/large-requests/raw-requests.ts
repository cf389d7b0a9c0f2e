/** Costly requests that Pipit's clients do not write, and how to send them. */
import { once } from "node:events";
import { connect } from "node:net";
import type { Schema } from "./shapes.ts";

export interface RawRequest {
  /** The arguments of the server. */
  readonly server: [shape: string, schema: Schema, protocol: string];
  /** Returns a request whose size is proportional to `count`. The server answers it for a count of 3. */
  readonly body: (count: number) => Buffer;
  /** Resolves with the server's refusal, if there is one. */
  readonly send: (port: number, body: Buffer) => Promise<string | undefined>;
}

/** A short Hessian string, in hexadecimal. */
const text = (value: string): string => Buffer.from([value.length, ...Buffer.from(value)]).toString("hex");
const fromHex = (hex: string): Buffer => Buffer.from(hex, "hex");
/** An object of the class `test.Table`, around the hexadecimal elements of its list. The list has the reference 1. */
const table = (rows: string): Buffer => fromHex(`43${text("test.Table")}91${text("rows")}6057${rows}5a`);

const bigIntegerClass = `43${text("java.math.BigInteger")}92${text("signum")}${text("mag")}`;
/** A key with the three digits `i + 1`, 0 and 0, and the value `true`. */
const collidingEntry = (_: unknown, i: number): string => `61917b49${(i + 1).toString(16).padStart(8, "0")}909054`;

async function overDubbo(port: number, argument: Buffer): Promise<string | undefined> {
  const start = ["2.0.2", "test.Store", "0.0.0", "save", "Ltest/Table;"].map(text).join("");
  const frame = Buffer.concat([fromHex(`dabbc200000000000000000100000000${start}`), argument, fromHex("485a")]);
  frame.writeUInt32BE(frame.length - 16, 12);
  const socket = connect(port, "127.0.0.1");
  socket.write(frame);
  const [reply] = await Promise.race([once(socket, "data"), once(socket, "close")]).finally(() => socket.destroy());
  const answer = (reply as Buffer).toString("latin1");
  return answer.includes("count") ? undefined : answer;
}

function overHttp(method: string, type: string): RawRequest["send"] {
  return async (port, body) => {
    const headers = { "content-type": type, connection: "close" };
    const init = { method: "POST", headers, body: new Uint8Array(body) };
    const response = await fetch(`http://127.0.0.1:${port}/test.Store/${method}`, init);
    const answer = await response.text();
    if (response.status !== 400 && response.status !== 429 && !response.ok) throw new Error(answer);
    return response.ok ? undefined : answer;
  };
}

/** A Protobuf message that has itself in field 1, `depth` times. It is written from its end. */
function nestedMessages(depth: number): Buffer {
  const reversed: number[] = [];
  for (let level = 0; level < depth; level++) {
    const length: number[] = [];
    for (let rest = reversed.length; rest > 0 || length.length === 0; rest >>= 7)
      length.push((rest & 127) | (rest > 127 ? 128 : 0));
    reversed.push(...length.toReversed(), 0x0a);
  }
  return Buffer.from(reversed.toReversed());
}

const json = overHttp("save", "application/json");
const protoJson = overHttp("Save", "application/json");
const jsonRows = (rows: string): Buffer => Buffer.from(`{"rows":[${rows}]}`);
const nestedJson = (depth: number): Buffer => jsonRows(`${'{"v":'.repeat(depth)}{}${"}".repeat(depth)}`);
const emptyJsonRows = (count: number): Buffer => jsonRows(`${"{},".repeat(count)}{}`);
const nested = "rows that are nested 90 deep";

export const rawRequests: Readonly<Record<string, RawRequest>> = {
  "Hessian references to a long string": {
    server: ["empty objects", "no schema", "Dubbo"],
    body: (count) => table(`79534e20${"78".repeat(20_000)}${"5192".repeat(count)}`),
    send: overDubbo,
  },
  "Hessian references to a long list": {
    server: ["empty objects", "no schema", "Dubbo"],
    body: (count) => table(`57${"90".repeat(count)}5a${"5192".repeat(count)}`),
    send: overDubbo,
  },
  "Hessian objects that share an unknown field": {
    server: ["empty objects", "generated", "Dubbo"],
    body: (count) => table(`43${text("test.Row")}91${text("x")}6157${"78".repeat(count)}5a${"615193".repeat(count)}`),
    send: overDubbo,
  },
  "a Hessian map of BigIntegers with equal lowest bits": {
    server: ["empty objects", "no schema", "Dubbo"],
    body: (count) => table(`${bigIntegerClass}48${Array.from({ length: count }, collidingEntry).join("")}5a`),
    send: overDubbo,
  },
  "Hessian lists that are all nested": {
    server: ["empty objects", "no schema", "Dubbo"],
    body: (count) => table(`${"79".repeat(count)}78`),
    send: overDubbo,
  },
  "JSON arrays that are all nested": {
    server: ["empty objects", "no schema", "HTTP JSON"],
    body: (count) => jsonRows("[".repeat(count) + "]".repeat(count)),
    send: json,
  },
  "JSON objects that are all nested": { server: [nested, "Zod", "HTTP JSON"], body: nestedJson, send: json },
  "ProtoJSON objects that are all nested": { server: [nested, "Pipit", "Connect"], body: nestedJson, send: protoJson },
  "empty ProtoJSON rows of a wide struct": {
    server: ["empty rows of a wide struct", "Pipit", "Connect"],
    body: emptyJsonRows,
    send: protoJson,
  },
  "Protobuf messages that are all nested": {
    server: [nested, "Pipit", "Connect"],
    body: nestedMessages,
    send: overHttp("Save", "application/proto"),
  },
};
