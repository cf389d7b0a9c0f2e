// The script of the page that receives long text.
import { createClient } from "pipit";
import { createFetchClient, webSocket } from "pipit/http/client";
import { Texts } from "./text-contract.ts";

/** Calls each method with both clients. Also counts the characters that JavaScript code has built meanwhile. */
export async function receiveTexts(host: string, name: string): Promise<{ replies: string[][]; built: number }> {
  const client = createClient({ target: `ws://${host}`, transport: webSocket() });
  const services = [createFetchClient(Texts, { url: `http://${host}` }), client.service(Texts)];
  const { fromCharCode } = String;
  let built = 0;
  String.fromCharCode = (...units) => ((built += units.length), fromCharCode(...units));
  const options = { timeoutMs: 60_000 };
  const replies = await Promise.all(services.flatMap((each) => [each.codec(name, options), each.types(name, options)]));
  String.fromCharCode = fromCharCode;
  await client.close();
  return { replies, built };
}

Object.assign(globalThis, { receiveTexts });
