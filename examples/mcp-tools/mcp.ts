import { Server } from "@modelcontextprotocol/sdk/server/index.js";
import {
  // takes a Request, and returns a Response
  WebStandardStreamableHTTPServerTransport as Transport,
} from "@modelcontextprotocol/sdk/server/webStandardStreamableHttp.js";
import * as mcp from "@modelcontextprotocol/sdk/types.js";
import { tools } from "./tools.ts";

const runningCalls = new Map<string, AbortController>();

export async function handleMcp(request: Request): Promise<Response> {
  // Refuses web pages, which could reach a local server by DNS rebinding.
  if (request.headers.has("origin")) return new Response(null, { status: 403 });
  if (request.method !== "POST") return new Response(null, { status: 405 });
  const token = request.headers.get("authorization") ?? "";
  // Each client counts its request ids from 0, so give each a session id.
  const session = request.headers.get("mcp-session-id") ?? crypto.randomUUID();
  const keyOf = (id: unknown) => JSON.stringify([token, session, id]);

  const info = { name: "shop", version: "1.0.0" };
  const server = new Server(info, { capabilities: { tools: {} } });
  server.setRequestHandler(mcp.ListToolsRequestSchema, () => ({ tools }));
  server.setRequestHandler(mcp.CallToolRequestSchema, async (call, extra) => {
    const tool = tools.find(({ name }) => name === call.params.name);
    if (!tool) throw new mcp.McpError(mcp.ErrorCode.InvalidParams, "No tool");
    const controller = new AbortController();
    const signal = AbortSignal.any([request.signal, controller.signal]);
    const key = keyOf(extra.requestId);
    runningCalls.set(key, controller);
    try {
      const input = call.params.arguments;
      const { isError, text } = await tool.call(input, token, signal);
      return { isError, content: [{ type: "text", text }] };
    } finally {
      // A client that has reconnected may be using this id again.
      if (runningCalls.get(key) === controller) runningCalls.delete(key);
    }
  });
  // A cancellation arrives in an HTTP request of its own.
  server.setNotificationHandler(mcp.CancelledNotificationSchema, ({ params }) =>
    runningCalls.get(keyOf(params.requestId))?.abort(),
  );

  const transport = new Transport({ enableJsonResponse: true });
  await server.connect(transport);
  const response = await transport.handleRequest(request);
  response.headers.set("mcp-session-id", session);
  return response;
}
