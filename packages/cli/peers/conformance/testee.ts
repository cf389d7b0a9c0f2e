// The program that Protobuf's conformance runner tests. It uses only generated modules and the public API.
// Its argument is the folder of the modules. The protocol is described in the suite's conformance.proto.
import { readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Codec, isCodecError } from "pipit";
import { protobuf, protoJson } from "pipit/protobuf";
import { modules } from "./modules.ts";

interface Request {
  readonly payload?: { readonly type: string; readonly value: Uint8Array & string };
  readonly messageType: string;
  readonly requestedOutputFormat: string;
  readonly testCategory: string;
}

async function load(name: string): Promise<Readonly<Record<string, Codec<unknown>>>> {
  return (await import(pathToFileURL(join(process.argv[2] as string, `${name}.ts`)).href)) as never;
}

async function createCodecs(messageType: string) {
  const dot = messageType.lastIndexOf(".");
  const type = (await load(modules[messageType.slice(0, dot)] as string))[messageType.slice(dot + 1)] as Codec<unknown>;
  return { binary: protobuf(type), json: protoJson(type), lenient: protoJson(type, { ignoreUnknownFields: true }) };
}

const codecs = new Map<string, ReturnType<typeof createCodecs>>();

async function answer({ payload, messageType, requestedOutputFormat, testCategory }: Request): Promise<object> {
  if (messageType === "conformance.FailureSet") return { type: "protobufPayload", value: new Uint8Array() };
  if (payload === undefined || payload.type === "textPayload" || requestedOutputFormat === "text_format") {
    return { type: "skipped", value: "the text format is not supported" };
  }
  if (!codecs.has(messageType)) codecs.set(messageType, createCodecs(messageType));
  const { binary, json, lenient } = await (codecs.get(messageType) as ReturnType<typeof createCodecs>);
  let step = "parseError";
  try {
    const parser = testCategory.includes("ignore_unknown") ? lenient : json;
    const value = (payload.type === "jsonPayload" ? parser : binary).decode(payload.value);
    step = "serializeError";
    if (requestedOutputFormat === "json") return { type: "jsonPayload", value: json.encode(value) };
    return { type: "protobufPayload", value: binary.encode(value) };
  } catch (error) {
    return { type: isCodecError(error) && error.code !== "getter" ? step : "runtimeError", value: String(error) };
  }
}

/** Reads from standard input. Returns undefined at its end. */
function read(length: number): Buffer | undefined {
  const bytes = Buffer.alloc(length);
  for (let at = 0, count = 0; at < length; at += count) {
    count = readSync(0, bytes, at, length - at, null);
    if (count === 0) return undefined;
  }
  return bytes;
}

const protocol = await load("conformance");
const requests = protobuf(protocol["ConformanceRequest"] as Codec<unknown>);
const responses = protobuf(protocol["ConformanceResponse"] as Codec<unknown>);
for (let prefix = read(4); prefix !== undefined; prefix = read(4)) {
  const request = requests.decode(read(prefix.readUInt32LE()) as Buffer) as Request;
  const body = responses.encode({ result: await answer(request) });
  prefix.writeUInt32LE(body.length);
  const frame = Buffer.concat([prefix, body]);
  for (let at = 0; at < frame.length;) at += writeSync(1, frame, at);
}
