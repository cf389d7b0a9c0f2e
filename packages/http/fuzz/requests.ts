// Mutated Connect and gRPC-Web requests, cut at random places. Each gets a complete response that does not depend on
// the cuts, no handler or library error occurs, and no call stays open.
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { string, struct } from "@pipit/codec";
import { clientStream, type Random, service, unary } from "@pipit/core";
import { parseProto } from "@pipit/protobuf";
import { createServer } from "@pipit/server";
import { httpHandler } from "../src/index.ts";
import { toEnvelope } from "../src/rules/envelope.ts";

const Text = struct({ text: string });
const Echo = service("Echo", { one: unary(Text, Text), many: clientStream(Text, Text) });
const proto = parseProto(`
  syntax = "proto3";
  service Echo { rpc One(Text) returns (Text); rpc Many(stream Text) returns (Text); }
  message Text { string text = 1; }`);

const errors: unknown[] = [];
const strict = { except: ["authentication", "schemas"] } as const;
const server = createServer({ strict, limits: { maxMessageBytes: 5000 }, onError: (error) => errors.push(error) });
server.handle(Echo, {
  one: (request) => request,
  async many(requests) {
    let text = "";
    for await (const request of requests) text = request.text;
    return { text };
  },
});
const { fetch } = httpHandler(server, { proto });

/** Runs one request, whole and in pieces. Throws if an invariant is broken. */
export async function round(random: Random): Promise<void> {
  const below = (limit: number): number => random.u32() % limit;
  const pick = <T>(...choices: T[]): T => choices[below(choices.length)] as T;
  const [codec, isCompressed] = [pick("json", "proto"), below(3) === 0];
  const prefix = pick("", "connect+", "grpc-web+", "grpc-web-text+");
  const text = "x".repeat(pick(0, 5, 100, 3000, 6000));
  const plain = Buffer.from(codec === "json" ? JSON.stringify({ text }) : "\n\x01a".repeat(text.length / 3));
  const message = isCompressed ? gzipSync(plain) : plain;
  const envelopes = Array.from({ length: pick(0, 1, 1, 1, 3) }, () => toEnvelope(Number(isCompressed), message));
  let body = prefix === "" ? message : Buffer.concat(envelopes);
  if (prefix === "grpc-web-text+") body = Buffer.from(body.toString("base64"));
  if (below(2) === 0 && body.length > 0) body[below(pick(Math.min(5, body.length), body.length))] = below(256);
  if (below(6) === 0) body = body.subarray(0, below(body.length + 1));
  const name = prefix === "connect+" ? pick("many", "Many") : pick("one", "One", "One", "Many");
  const encodingHeader = `${prefix === "" ? "content" : prefix === "connect+" ? "connect-content" : "grpc"}-encoding`;
  const headers = {
    "content-type": `application/${prefix}${codec}`,
    [encodingHeader]: isCompressed ? "gzip" : "identity",
  };

  const succeeds = async (cut: () => number): Promise<boolean> => {
    const start = (controller: ReadableStreamDefaultController): void => {
      for (let at = 0; at < body.length;) controller.enqueue(body.subarray(at, (at += cut())));
      controller.close();
    };
    const init = { method: "POST", headers, body: new ReadableStream({ start }), duplex: "half" } as const;
    const response = await fetch(new Request(`http://fuzz.test/Echo/${name}`, init));
    const content = await response.text();
    const decoded = response.ok && prefix === "grpc-web-text+" ? content.split(/=+/).map(atob).join("") : content;
    return response.ok && (prefix === "" || /\x02\0\0\0\x02{}$|grpc-status: 0\r\n$/.test(decoded));
  };
  assert.equal(await succeeds(() => 1 + below(pick(8, 3000))), await succeeds(() => Number.POSITIVE_INFINITY));
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual([errors, server.stats().inFlight], [[], 0]);
}
