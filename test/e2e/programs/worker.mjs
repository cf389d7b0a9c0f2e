// A minimal Cloudflare Worker. docs/bundles.md states the size of its bundle.
import { createServer, service, string, struct, unary } from "pipit";
import { httpHandler } from "pipit/http";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });
const server = createServer({ identify: () => undefined, publicMethods: [Echo] });
server.handle(Echo, { say: (request) => request });

// oxlint-disable-next-line import/no-default-export -- the entry point of a Worker
export default { fetch: httpHandler(server).fetch };
