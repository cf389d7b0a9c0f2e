import type { PipitClient } from "@pipit/client";
import { any, tuple } from "@pipit/codec";
import { type CallEnd, isRpcError, type Method, service, unary } from "@pipit/core";
import type { Api } from "../remote/api.ts";
import { type CommandOptions, UsageError, withUsageErrors } from "../shell/command-line.ts";
import { findMethod } from "../contracts/contracts.ts";
import { isAboutOtherField } from "../messages/error-paths.ts";
import { fromJson, replyToJson, toJson } from "../messages/json-values.ts";
import { readGivenFile, withFile } from "../messages/request-files.ts";
import { readByShape } from "../messages/shape-reader.ts";
import { shapeOfMessage } from "../messages/shapes.ts";
import { parseMessage, roundedDecimalIn } from "../remote/message-json.ts";
import type { Terminal } from "../shell/terminal.ts";

/** The argument that makes the command read messages from standard input. */
const standardInput = "-";

/** Converts the JSON text of a message to a request, or to a promise of it. */
type Parser = (text: string) => unknown;

/** Calls a method of any kind, and prints each response message as it arrives. */
export async function makeCall(
  client: PipitClient,
  api: Api,
  { method: name, messages: given }: { readonly method: string; readonly messages: readonly string[] },
  options: CommandOptions,
  terminal: Terminal,
): Promise<void> {
  const contracts = api.contracts?.(true);
  const messages = contracts === undefined && given[0] === standardInput ? [await terminal.inputText()] : given;
  const method = contracts === undefined ? genericMethod(name, messages[0]) : findMethod(contracts, name);
  const hasRequestStream = method.kind === "client_stream" || method.kind === "bidi";
  if (hasRequestStream && options.files.length > 0)
    throw new UsageError(`--file needs a single request, but ${method.name} takes a stream`);
  const parse = await parserOf(method, api, options, terminal);
  const print = async (value: unknown): Promise<string> => {
    if (!options.protojson) return replyToJson(value, api.isInferred);
    const text = (value as () => string)();
    return (await api.fetchTypes?.(text)) ? print(value) : text;
  };
  const { metadata, tag, timeoutMs, verbose } = options;
  const callOptions = {
    metadata,
    tag,
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(verbose ? { onEnd: (end: CallEnd) => terminal.printError(describeEnd(end)) } : {}),
  };
  const request = hasRequestStream
    ? requestsOf(parse, messages, terminal)
    : await requestOf(method, parse, messages, terminal.inputText);
  try {
    const reply: unknown = client.call(method, request as never, callOptions);
    const isStream = method.kind === "server_stream" || method.kind === "bidi";
    for await (const item of isStream ? (reply as AsyncIterable<unknown>) : [reply]) {
      if (item !== undefined || isStream) await terminal.print(await print(item));
    }
  } catch (error) {
    // The data of a declared error is printed like a response.
    if (isRpcError(error) && error.dataLoss === undefined && error.data !== undefined)
      Object.assign(error, { data: JSON.parse(toJson(error.data, api.isInferred)) as unknown });
    throw error;
  }
}

/** The method for Dubbo's generic call, which needs no contract. The message is the array of the arguments. */
function genericMethod(fullName: string, message = "{}"): Method {
  const [javaInterface = "", name] = fullName.split("/");
  const args = parseMessage(message);
  if (name === undefined || !Array.isArray(args)) {
    throw new UsageError(`Without --idl or --contract, a Dubbo call is INTERFACE/METHOD '[ARGUMENT, …]'`);
  }
  const rounded = roundedDecimalIn(message);
  if (rounded !== undefined) {
    throw new UsageError(`${rounded} would be sent as ${Number(rounded)}. To keep its digits, quote it: "${rounded}"`);
  }
  return service(javaInterface, { [name]: unary(tuple(args.map(() => any)), any) }).methods[name] as Method;
}

/** Requests are in the JSON form of the contract. Over gRPC, they may also be ProtoJSON, unless that is ambiguous. */
async function parserOf(method: Method, api: Api, options: CommandOptions, terminal: Terminal): Promise<Parser> {
  const isProtoJson = options.protojson;
  const files = options.files.map((option) => readGivenFile(option, api.isInferred === true));
  const hasExactTimes = api.isInferred === true && api.protocol === "grpc";
  const parse: Parser = (text) => fromJson(method.request, files.reduce(withFile, parseMessage(text)), hasExactTimes);
  if (api.protocol !== "grpc") {
    if (isProtoJson) throw new UsageError("--protojson needs gRPC. Pass --idl FILE.proto, or grpc://HOST:PORT");
    const shape = shapeOfMessage(method.request);
    if (shape === undefined) return parse;
    return (text) => {
      const json = parse(text);
      const converted = readByShape(shape, json);
      // In other protocols, the IDL decides what is sent: a date may be a string there.
      return (api.protocol ?? "pipit") === "pipit" ? converted : json;
    };
  }
  if (isProtoJson && files.length > 0)
    throw new UsageError('With --protojson, give a file as { "name", "type", "content" } in place of --file');
  const { grpcRequests } = await import("../remote/grpc-json.ts");
  const { check, convertStrings, fromProtoJson, isAmbiguous } = grpcRequests(method, api.protos ?? []);
  return async (original) => {
    parseMessage(original); // explains mistakes in quoting
    await api.fetchTypes?.(original);
    const text = original.replace(/^\uFEFF/, "");
    if (files.length > 0) return convertStrings(parse(text));
    if (isProtoJson) return withUsageErrors(() => fromProtoJson(text));
    if (isAmbiguous) return convertStrings(parse(text));
    const own = attempt(() => check(parse(text)));
    const canonical = attempt(() => fromProtoJson(text));
    // The encoder of a validator's request drops unknown keys, which this conversion reports.
    const converted = attempt(() => convertStrings(parse(text)));
    // The contract's form is preferred, unless it would drop a key, or cut a time to milliseconds.
    const isLossy = converted instanceof Error || /T[\d:]{8}\.\d{4}/.test(text);
    if (!(canonical instanceof Error)) return own instanceof Error || isLossy ? canonical : own;
    if (!(own instanceof Error)) {
      if (converted instanceof Error) throw converted;
      return own;
    }
    // Both forms failed.
    if (isAboutOtherField(canonical, own)) terminal.printError(`As ProtoJSON: ${canonical.message}`);
    return convertStrings(parse(text));
  };
}

/** Parses the single request of a call from a JSON argument, or from standard input for `-`. Default: `{}`. */
async function requestOf(
  method: Method,
  parse: Parser,
  [message = "{}", ...more]: readonly string[],
  inputText: () => Promise<string>,
): Promise<unknown> {
  if (more.length > 0) {
    // A shell without single quotes splits a message at its spaces. Report that cause first.
    if (message !== standardInput) parseMessage(message);
    throw new UsageError(`${method.name} takes one message, got ${more.length + 1}`);
  }
  return parse(message === standardInput ? await inputText() : message);
}

/** The requests of a client stream. On standard input, each is one line, or indented as grpcurl prints it. */
async function* requestsOf(parse: Parser, messages: readonly string[], terminal: Terminal): AsyncIterable<unknown> {
  for (const message of messages) {
    if (message !== standardInput) yield parse(message);
    else for await (const text of messagesIn(terminal.inputLines())) yield parse(text);
  }
}

async function* messagesIn(lines: AsyncIterable<string>): AsyncIterable<string> {
  let text = "";
  for await (const line of lines) {
    text += `${line}\n`;
    const isOpen = /^\{\s*\n/.test(text) && !line.startsWith("}");
    if (isOpen) continue;
    if (text.trim() !== "") yield text;
    text = "";
  }
  if (text !== "") yield text;
}

/** Returns the result of `work`, or the error that it throws. */
function attempt(work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    return error;
  }
}

function describeEnd({ metadata, trailers, record }: CallEnd): string {
  return toJson({ metadata: Object.fromEntries(metadata ?? []), trailers: Object.fromEntries(trailers ?? []), record });
}
