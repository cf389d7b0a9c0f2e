// Serves quiet-server.ts with the defaults of `Bun.serve`, and prints the port.
import { httpHandler } from "@pipit/http";
import { quietServer } from "./quiet-server.ts";

declare const Bun: { serve(options: object): { port: number } };

const { fetch } = httpHandler(quietServer());
console.log(String(Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: (request: Request) => fetch(request) }).port));
