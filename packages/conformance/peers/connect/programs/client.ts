// The client under test. The suite's `client_compat.proto` describes what it must do for each case.
import { setTimeout as sleep } from "node:timers/promises";
import { type CallEnd, type CallOptions, createClient, isRpcError, Metadata, type PipitClient } from "pipit";
import type { ClientCompatRequest, Payload, Response, SuiteError } from "./messages.ts";
import { addHeaders, type Generated, Suite, toHeaders, type TransportFactory } from "./suite.ts";

/** A method of any kind. The case says which. */
type Call = (input: unknown, options: CallOptions) => Promise<Response> & AsyncIterable<Response>;

/** Makes the calls that the runner asks for, and reports their results. */
export async function main(generated: Generated, createTransport: TransportFactory): Promise<void> {
  const suite = new Suite(generated, "client");
  const contracts = { plain: suite.contract(false), compressed: suite.contract(true) };
  const clients = new Map<string, PipitClient>();

  async function runCase(wanted: ClientCompatRequest): Promise<unknown> {
    const { host, port, protocol, codec, messageReceiveLimit, compression, method } = wanted;
    const key = [host, port, protocol, codec, messageReceiveLimit, Buffer.from(wanted.serverTlsCert)].join();
    const client = clients.get(key) ?? connect(suite, wanted, createTransport);
    clients.set(key, client);
    const methods = client.service(compression === "identity" ? contracts.plain : contracts.compressed);
    const call = methods[method.replace(/^./, (first) => first.toLowerCase()) as keyof typeof methods];
    return makeCall(call as Call, wanted, suite);
  }

  const running = new Set<Promise<unknown>>();
  for await (const wanted of suite.read<ClientCompatRequest>("ClientCompatRequest")) {
    const done: Promise<unknown> = runCase(wanted)
      .then(
        (value) => ({ type: "response", value }),
        (error: Error) => ({ type: "error", value: { message: String(error.stack) } }),
      )
      .then((result) => suite.write("ClientCompatResponse", { testName: wanted.testName, result }))
      .finally(() => running.delete(done));
    running.add(done);
    if (running.size >= Number(process.env["PARALLEL_CASES"])) await Promise.race(running);
  }
  await Promise.all(running);
  await Promise.all(Array.from(clients.values(), (client) => client.close()));
}

function connect({ proto }: Suite, wanted: ClientCompatRequest, createTransport: TransportFactory): PipitClient {
  const { host, port, serverTlsCert, clientTlsCreds, messageReceiveLimit } = wanted;
  const own = clientTlsCreds && { cert: Buffer.from(clientTlsCreds.cert), key: Buffer.from(clientTlsCreds.key) };
  const tls = serverTlsCert.length > 0 ? { ca: Buffer.from(serverTlsCert), ...own } : undefined;
  return createClient({
    target: `${host}:${port}`,
    transport: createTransport({ proto, tls, wanted }),
    limits: { maxReceiveMessageBytes: messageReceiveLimit || undefined },
    // The suite wants each call made once, and makes its servers fail on purpose.
    retries: false,
    breaker: false,
    ejection: false,
  });
}

/** Makes the call of a case, and returns its `ClientResponseResult`. */
async function makeCall(call: Call, wanted: ClientCompatRequest, suite: Suite): Promise<unknown> {
  const { streamType, requestDelayMs, cancel } = wanted;
  const messages = wanted.requestMessages.map((message) => suite.unpack(message));
  const streamsInput = streamType !== "unary" && streamType !== "server_stream";
  const streamsOutput = streamType !== "unary" && streamType !== "client_stream";
  const timing = cancel && (cancel.cancelTiming ?? { type: "afterCloseSendMs", value: 0 });
  const controller = new AbortController();
  const payloads: Payload[] = [];
  let end: CallEnd | undefined;
  let error: SuiteError | undefined;
  let sent = 0;
  let onReply = (): void => undefined;

  function afterLastRequest(): void {
    if (timing?.type === "afterCloseSendMs") setTimeout(() => controller.abort(), timing.value);
  }

  async function* requests(): AsyncGenerator {
    for (const message of messages) {
      if (requestDelayMs > 0) await sleep(requestDelayMs);
      const answered = new Promise<void>((resolve) => (onReply = resolve));
      sent++;
      yield message;
      if (streamType === "full_duplex_bidi_stream" && end === undefined) await answered;
    }
    if (timing?.type === "beforeCloseSend") controller.abort();
    afterLastRequest();
  }

  try {
    const result = call(streamsInput ? requests() : messages[0], {
      metadata: addHeaders(new Metadata(), wanted.requestHeaders),
      timeoutMs: wanted.timeoutMs ?? Number.POSITIVE_INFINITY,
      signal: controller.signal,
      onEnd(given) {
        end = given;
        onReply();
      },
    });
    if (!streamsInput) afterLastRequest();
    for await (const { payload } of streamsOutput ? result : [await result]) {
      payloads.push(payload ?? { data: new Uint8Array() });
      if (timing?.type === "afterNumResponses" && payloads.length === timing.value) controller.abort();
      onReply();
    }
  } catch (thrown) {
    if (!isRpcError(thrown)) throw thrown;
    const { code, message, serverMessage, details } = thrown;
    error = {
      code: code === "cancelled" ? "canceled" : code,
      message: serverMessage ?? message,
      details: details ?? [],
    };
  }
  return {
    responseHeaders: toHeaders(end?.metadata),
    responseTrailers: toHeaders(end?.trailers),
    payloads,
    error,
    numUnsentRequests: streamsInput ? messages.length - sent : 0,
    feedback: [],
  };
}
