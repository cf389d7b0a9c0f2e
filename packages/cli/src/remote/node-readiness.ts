import type { IncomingMessage, RequestOptions } from "node:http";
import type { Socket } from "node:net";
import { RpcError } from "@pipit/core";
import { connectThrough, messageOf, nodeProxyForUrl, serverOf } from "@pipit/core/internal";
import type { HealthReply } from "@pipit/server";
import type { CommandOptions } from "../shell/command-line.ts";
import { readTls } from "./remote.ts";

const defaultTimeoutMs = 10_000;
/** The longest delay of a timer. */
const maxTimeoutMs = 2 ** 31 - 1;
/** More than the length of Pipit's answers, so that a page is not downloaded. */
const maxBodyChars = 100;

/** Pipit's answers to `GET /readyz`, as status and body. A web app may answer any path with status 200 and a page. */
const statuses: ReadonlyMap<string, HealthReply["status"]> = new Map([
  ["200 ok\n", "serving"],
  ["503 draining\n", "draining"],
]);

/**
 * Asks for `/readyz` under a URL. Returns undefined if the answer is not Pipit's.
 *
 * @throws RpcError `unavailable` or `deadline_exceeded` if there is no answer
 */
export async function probeReadiness(url: string, options: CommandOptions): Promise<HealthReply["status"] | undefined> {
  const probe = new URL(url);
  probe.pathname = probe.pathname.replace(/\/*$/, "/readyz");
  const { get } = probe.protocol === "https:" ? await import("node:https") : await import("node:http");
  const { serverName, ...tls } = (options.tls && (await readTls(options.tls))) ?? {};
  const identity = serverName && (await import("@pipit/registry-drivers/internal")).identitySettings(serverName);
  const signal = AbortSignal.timeout(Math.min(Math.ceil(options.timeoutMs ?? defaultTimeoutMs), maxTimeoutMs));
  const settings = { ...tls, ...identity, headers: options.metadata, signal };
  try {
    const connection = await connectionSettings(probe, signal);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(probe, { ...settings, ...connection }, resolve).on("error", reject);
    });
    return statuses.get(`${response.statusCode} ${await startOfBody(response)}`);
  } catch (cause) {
    const code = signal.aborted ? "deadline_exceeded" : "unavailable";
    throw new RpcError(code, `No answer to GET ${probe.pathname}: ${messageOf(cause)}`, { cause });
  }
}

/** The options that give a request a connection of its own, through Node's proxy if there is one. */
async function connectionSettings(url: URL, signal: AbortSignal): Promise<RequestOptions & { socket?: Socket }> {
  const proxy = nodeProxyForUrl(url);
  if (proxy === undefined) return { agent: false };
  const socket = (await connectThrough(proxy, serverOf(url), signal)) as Socket;
  if (url.protocol === "https:") return { agent: false, socket };
  return { defaultPort: 80, createConnection: () => socket.resume() };
}

async function startOfBody(response: IncomingMessage): Promise<string> {
  let body = "";
  for await (const chunk of response.setEncoding("utf8")) {
    body += chunk as string;
    if (body.length > maxBodyChars) break;
  }
  return body;
}
