import type { Method } from "./contract.ts";

/** Whether the client sends a stream of requests. */
export function streamsInput({ kind }: Method): boolean {
  return kind === "client_stream" || kind === "bidi";
}

/** Whether the server sends a stream of replies. */
export function streamsOutput({ kind }: Method): boolean {
  return kind === "server_stream" || kind === "bidi";
}

/** Whether a method streams its requests or its replies. */
export function isStreaming(method: Method): boolean {
  return streamsInput(method) || streamsOutput(method);
}

/** The full name of a method, such as `helloworld.Greeter/sayHello`. */
export function methodPath({ service, name }: Method): string {
  return `${service}/${name}`;
}
