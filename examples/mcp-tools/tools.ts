import { createHash, randomUUID } from "node:crypto";
import { service } from "pipit";
import { toOpenApi } from "pipit/http";
import { rpc, Shop } from "./shop.ts";

// The model gets only these. Each must be unary, and take an object.
const offered = [Shop.methods.price, Shop.methods.order];

export const tools = offered.map((method) => {
  const { name } = method;
  const path = `/${method.service}/${name}`;
  const document = toOpenApi([service(method.service, { [name]: method })]);
  const { paths, components } = JSON.parse(JSON.stringify(document).replaceAll("#/components/schemas/", "#/$defs/"));
  const $defs = components.schemas;
  const { summary, description: details = "", requestBody } = paths[path].post;
  const description = `${summary}\n${details}`.trim();
  const { schema } = requestBody.content["application/json"];
  const root = schema.$ref ? $defs[schema.$ref.split("/").pop()] : schema;
  const hasRefs = JSON.stringify(root).includes('"$ref"');
  // A union has no type, and MCP's client then rejects the whole list.
  const inputSchema = { type: "object", ...root, ...(hasRefs && { $defs }) };

  /** `callId` must be unique among all tool calls of this user. Without one, a repeated call runs again. */
  async function call(input: unknown, token: string, signal: AbortSignal | undefined, callId?: string) {
    const headers = new Headers({ "content-type": "application/json" });
    headers.set("authorization", token);
    if (method.idempotency === "once") {
      // A hash, because an id may have any length and any characters.
      const key = callId === undefined ? randomUUID() : createHash("sha256").update(callId).digest("hex");
      headers.set("pipit-key", key);
    }
    const request = new Request(`http://localhost${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(input ?? {}),
      signal: signal ?? null,
    });
    const response = await rpc.fetch(request);
    return { isError: !response.ok, text: await response.text() };
  }
  // Services may have methods of the same name.
  const toolName = `${method.service}_${name}`.replaceAll(/[^\w-]/g, "_");
  return { name: toolName, description, inputSchema, call };
});

if (new Set(tools.map(({ name }) => name)).size < tools.length) {
  throw new Error("Two tools have the same name");
}
