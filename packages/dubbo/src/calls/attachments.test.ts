import assert from "node:assert/strict";
import { test } from "node:test";
import { type Attachments, readReplyAttachments, readRequestAttachments } from "./attachments.ts";

const attachments = (entries: Record<string, string>): Attachments => new Map(Object.entries(entries));

test("only the attachments that exceed the size limit are dropped", () => {
  const sent = attachments({ user: "ann", baggage: "x".repeat(100), tenant: "acme", zone: "eu" });
  for (const metadata of [readRequestAttachments(sent, 30).metadata, readReplyAttachments(sent, 30).trailers])
    assert.deepEqual(Object.fromEntries(metadata ?? []), { user: "ann", tenant: "acme" });
});
