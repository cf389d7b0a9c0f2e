import { createServer, serverStream, service, string, struct, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { parseThrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { itemsOf, type Observations, type Program } from "./program.ts";
import { overSockets } from "./sockets.ts";

const Notes = service("compared.Notes", {
  save: unary(string, string, { idempotency: "once", compress: true }),
  watch: serverStream(string, string),
});

const latin1Key = overSockets(Notes, (server) => {
  const keys: unknown[] = [];
  server.handle(Notes, { save: (_, { idempotencyKey }) => String(keys.push(idempotencyKey)), watch: () => [] });
  return async (notes) => {
    const save = () => notes.save("x".repeat(3000), { idempotencyKey: "müller-1" });
    await save();
    // The response to a stream announces gzip, so the next request is compressed.
    await itemsOf(notes.watch(""));
    await save();
    return { "keys that ran": keys };
  };
});

async function cookieInTrailers(): Promise<Observations> {
  const Login = service("Login", { f: unary(struct({}), string) });
  await using server = createServer().handle(Login, {
    f(_, { trailers }) {
      trailers.set("set-cookie", "sid=secret; HttpOnly").set("x-note", "welcome");
      return "";
    },
  });
  const handler = httpHandler(server, { thrift: thriftHttp({ idl: parseThrift("service Login { string f() }") }) });
  const headers = { "content-type": "application/x-thrift", origin: "http://localhost" };
  // A call of `f` without arguments, in the binary protocol.
  const body = Uint8Array.of(0x80, 1, 0, 1, 0, 0, 0, 1, 0x66, 0, 0, 0, 1, 0);
  const response = await handler.fetch(new Request("http://localhost/", { method: "POST", headers, body }));
  const readable = [...response.headers].filter(([name]) => name !== "set-cookie").join();
  return {
    "a script can read the cookie": readable.includes("sid=secret"),
    "a script can read another trailer": readable.includes("welcome"),
  };
}

/** Programs about HTTP headers. */
export const headerPrograms: Readonly<Record<string, Program>> = {
  "a Latin-1 idempotency key": latin1Key,
  "a cookie in the trailers": { Thrift: cookieInTrailers },
};
