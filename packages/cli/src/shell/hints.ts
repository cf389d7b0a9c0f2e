import { isRpcError } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import { isHttpUrl } from "../support/http-url.ts";

/** The library's advice, which names options in code, and its equivalent on the command line. */
const flagHints: readonly (readonly [advice: string, flags: string])[] = [
  ["give the client transport: tcp({ tls: … })", "pass --tls or --ca FILE"],
  ["give the client transport: grpc({ proto: … })", "put grpc:// before the address, or http:// for http()"],
  ["connect without the tls option", "connect without --tls and --ca"],
  ["(option tls.ca)", "(pass --ca FILE)"],
  ["(options tls.cert and tls.key)", "(pass --cert FILE and --key FILE)"],
  ["createClient's option serverName", "--server-name"],
  ["use TLS or allowPlaintext", "use TLS or --allow-plaintext"],
  ["needs the option keys", "needs GOSSIP_KEY"],
  ["pass allowPlaintext: true", "pass --allow-plaintext"],
  ["see the option loginUrls", "pass --login-url URL"],
  ["set option server", "pass --api-server URL"],
  ["option advertise or host", "--host"],
  ["Option token", "PIPIT_REGISTRY_TOKEN: the token"],
  ["Option password", "PIPIT_REGISTRY_PASSWORD: the password"],
  ["Options user and password", "PIPIT_REGISTRY_USER and PIPIT_REGISTRY_PASSWORD"],
  ["; the call option waitForReady makes calls wait for a server that is starting", ""],
];

/** An error's message, with flags in place of advice for programs. The text of a handler's error is left alone. */
export function messageWithFlags(error: unknown): string {
  const message = messageOf(error);
  if (isRpcError(error) && error.handled === "yes") return message;
  return flagHints.reduce((text, [advice, flags]) => text.replaceAll(advice, flags), message);
}

/** Whether a call to an HTTP server found no such method. HTTP hides the built-in services unless `services` lists them. */
export function isHiddenByHttp(error: unknown): boolean {
  return isRpcError(error) && error.code === "unimplemented" && isHttpUrl(error.record?.target ?? "");
}
