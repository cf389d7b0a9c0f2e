import { text } from "node:stream/consumers";
import type { HealthReply } from "@pipit/server";
import type { CommandOptions } from "./command-line.ts";
import { readTls } from "./remote.ts";

/** Asks for `/readyz` under a URL. Undefined unless Pipit answers: a web app may answer any path with a page. */
export async function readiness(url: string, options: CommandOptions): Promise<HealthReply["status"] | undefined> {
  const { get } = await (/^https/i.test(url) ? import("node:https") : import("node:http"));
  const { serverName, ...tls } = (options.tls && (await readTls(options.tls))) ?? {};
  const signal = AbortSignal.timeout(Math.min(Math.ceil(options.timeoutMs ?? 10_000), 2 ** 31 - 1));
  const settings = { ...tls, servername: serverName, headers: options.metadata, agent: false, signal };
  const body = await new Promise<string>((resolve, reject) => {
    get(`${url.replace(/\/+$/, "")}/readyz`, settings, (reply) => resolve(text(reply))).on("error", reject);
  }).catch(() => "");
  return body === "ok\n" ? "serving" : body === "draining\n" ? "draining" : undefined;
}
