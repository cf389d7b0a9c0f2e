import { createORPCClient } from "@orpc/client";
import { RPCLink } from "@orpc/client/fetch";
import { RetryLinkPlugin } from "@orpc/client/plugins";
import type { OrpcClient } from "./routers.ts";

const plugins = [new RetryLinkPlugin({ default: { retry: 3 } })];
const posts: OrpcClient = createORPCClient(new RPCLink({ origin: "https://example.com", url: "/rpc", plugins }));
console.log(await posts.get({ id: 1 }));
for await (const post of await posts.watch({ id: 1 })) console.log(post);
