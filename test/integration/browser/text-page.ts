// The script of the page that receives long text.
import { createClient } from "pipit";
import { createFetchClient, webSocket } from "pipit/http/client";
import { Texts } from "./text-contract.ts";

interface Received {
  readonly replies: string[][];
  /** The characters that JavaScript code has built. */
  readonly built: number;
  readonly decoderCalls: number;
}

/** Calls each method with both clients, and counts how the text was decoded. */
export async function receiveTexts(host: string, name: string): Promise<Received> {
  const client = createClient({ target: `ws://${host}`, transport: webSocket() });
  const services = [createFetchClient(Texts, { url: `http://${host}` }), client.service(Texts)];
  const { fromCharCode } = String;
  let built = 0;
  String.fromCharCode = (...units) => ((built += units.length), fromCharCode(...units));
  const decoders = TextDecoder.prototype;
  const decode = Reflect.get(decoders, "decode");
  let decoderCalls = 0;
  decoders.decode = function (...input) {
    decoderCalls++;
    return decode.apply(this, input);
  };
  const options = { timeoutMs: 60_000 };
  const replies = await Promise.all(services.flatMap((each) => [each.codec(name, options), each.types(name, options)]));
  String.fromCharCode = fromCharCode;
  decoders.decode = decode;
  await client.close();
  return { replies, built, decoderCalls };
}

Object.assign(globalThis, { receiveTexts });
