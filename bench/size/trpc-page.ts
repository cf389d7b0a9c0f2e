import { createTRPCClient, httpBatchLink, httpSubscriptionLink, retryLink, routerType, splitLink } from "@trpc/client";
import superjson from "superjson";
import type { TrpcRouter } from "./routers.ts";

const options = { url: "/rpc", transformer: superjson };
const posts = createTRPCClient({
  router: routerType<TrpcRouter>(),
  links: [
    retryLink({ retry: ({ attempts }) => attempts < 3 }),
    splitLink({
      condition: ({ type }) => type === "subscription",
      true: httpSubscriptionLink(options),
      false: httpBatchLink(options),
    }),
  ],
});
console.log(await posts.get.query({ id: 1 }));
posts.watch.subscribe({ id: 1 }, { onData: console.log });
