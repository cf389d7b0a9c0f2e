import { jsonSchema, tool, type ToolSet } from "ai";
import { tools } from "./tools.ts";

export function toolsFor(token: string, chatId: string): ToolSet {
  const set: ToolSet = {};
  for (const { name, description, inputSchema, call } of tools) {
    set[name] = tool({
      description,
      inputSchema: jsonSchema(inputSchema),
      execute: (input, { abortSignal, toolCallId }) => call(input, token, abortSignal, `${chatId}/${toolCallId}`),
    });
  }
  return set;
}
