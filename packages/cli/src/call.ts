import type { PipitClient } from "@pipit/client";
import type { CallEnd, Method } from "@pipit/core";
import { type CommandOptions, UsageError } from "./command-line.ts";
import { fromJson, toJson } from "./json-values.ts";
import { parseMessage } from "./message-json.ts";
import { schemaOf } from "./schemas.ts";
import type { Terminal } from "./terminal.ts";

/** The argument that makes the command read messages from standard input. */
const standardInput = "-";

/** Calls a method of any kind, and prints each response message as it arrives. */
export async function makeCall(
  client: PipitClient,
  method: Method,
  messages: readonly string[],
  options: CommandOptions,
  terminal: Terminal,
): Promise<void> {
  const { metadata, timeoutMs, verbose } = options;
  const callOptions = {
    metadata,
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(verbose ? { onEnd: (end: CallEnd) => terminal.printError(describeEnd(end)) } : {}),
  };
  const hasRequestStream = method.kind === "client_stream" || method.kind === "bidi";
  const request = hasRequestStream
    ? requestsOf(method, messages, terminal)
    : await requestOf(method, messages, terminal.inputText);
  const reply: unknown = client.call(method, request as never, callOptions);
  if (method.kind === "server_stream" || method.kind === "bidi") {
    for await (const item of reply as AsyncIterable<unknown>) await terminal.print(toJson(item));
    return;
  }
  const value = await reply;
  if (value !== undefined) await terminal.print(toJson(value));
}

/** Parses the single request of a call from a JSON argument, or from standard input for `-`. Default: `{}`. */
async function requestOf(
  method: Method,
  [message = "{}", ...more]: readonly string[],
  inputText: () => Promise<string>,
): Promise<unknown> {
  if (more.length > 0) {
    // A shell without single quotes splits a message at its spaces. Report that cause first.
    if (message !== standardInput) parseMessage(message);
    throw new UsageError(`${method.name} takes one message, got ${more.length + 1}`);
  }
  return parse(method, message === standardInput ? await inputText() : message);
}

/** The request messages of a client stream. Standard input provides one message per line. */
async function* requestsOf(method: Method, messages: readonly string[], terminal: Terminal): AsyncIterable<unknown> {
  for (const message of messages) {
    if (message !== standardInput) yield parse(method, message);
    else for await (const line of terminal.inputLines()) if (line.trim() !== "") yield parse(method, line);
  }
}

function parse({ request }: Method, text: string): unknown {
  return fromJson(schemaOf(request), parseMessage(text));
}

function describeEnd({ metadata, trailers, record }: CallEnd): string {
  return toJson({ metadata: Object.fromEntries(metadata ?? []), trailers: Object.fromEntries(trailers ?? []), record });
}
