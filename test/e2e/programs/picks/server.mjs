import { string, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";

const Text = struct({ text: string });

export const server = createServer().handle(service("Echo", { say: unary(Text, Text) }), { say: (request) => request });
