import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { z } from "zod";
import { toOpenApi } from "./to-open-api.ts";

test("the document describes a reply's files as the objects that a plain client gets", () => {
  const Reply = z.object({
    photo: z.file().mime(["image/png", "image/jpeg"]).max(1000),
    pages: z.array(z.file().mime("text/plain")),
    cover: z.instanceof(Blob).optional(),
  });
  const document = toOpenApi([service("test.Files", { get: unary(z.object({}), Reply) })]);
  const { paths } = document as unknown as { paths: Record<string, { post: { responses: Record<string, unknown> } }> };
  const file = {
    type: "object",
    properties: { name: { type: "string" }, type: { type: "string" }, content: { type: "string", format: "byte" } },
    required: ["name", "type", "content"],
  };
  const properties = { photo: file, pages: { type: "array", items: file }, cover: file };
  assert.deepEqual(paths["/test.Files/get"]?.post.responses["200"], {
    description: "The reply.",
    content: { "application/json": { schema: { type: "object", properties, required: ["photo", "pages"] } } },
  });
});
