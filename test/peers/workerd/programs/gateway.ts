// A Worker that forwards to backend.ts over a service binding.
// @ts-expect-error -- Cloudflare's types are not installed
import { env } from "cloudflare:workers";
import { createServer, forward, memoryReplyStore } from "pipit";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { Shop } from "./shop.ts";

const backend = createFetchClient(Shop, {
  url: "https://backend.invalid",
  fetch: (url, init) => env.BACKEND.fetch(url, init),
  // True only because the test's backend is one isolate that never restarts.
  retry: { sharedReplyStore: true },
});

const gateway = createServer({
  replyStore: memoryReplyStore(),
  identify: ({ metadata }) => metadata.text("user"),
  onError() {},
});
gateway.handle(
  Shop,
  forward(backend, Shop, { metadata: ({ user }) => ({ "x-user": user }), replyMetadata: ["set-cookie"] }),
);

// oxlint-disable-next-line import/no-default-export -- the entry point of a Worker
export default { fetch: httpHandler(gateway).fetch };
