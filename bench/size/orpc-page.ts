import { createORPCClient } from "@orpc/client";
import { RPCLink } from "@orpc/client/fetch";
import { ClientRetryPlugin } from "@orpc/client/plugins";
import type { OrpcClient } from "./routers.ts";

const plugins = [new ClientRetryPlugin({ default: { retry: 3 } })];
const posts: OrpcClient = createORPCClient(new RPCLink({ url: "https://example.com/rpc", plugins }));
console.log(await posts.get({ id: 1 }));
for await (const post of await posts.watch({ id: 1 })) console.log(post);
