// Adds a post through tRPC, and renames it through Pipit.
import { createLocalClient } from "pipit/http";
import { Posts } from "./contract.ts";
import { db, userOf } from "./db.ts";
import { appRouter } from "./router.ts";
import { rpc, server } from "./rpc.ts";

const authorization = "Bearer ada-token";
const trpc = appRouter.createCaller({ db, user: userOf(authorization) });
const posts = createLocalClient(Posts, rpc, { headers: { authorization } });

const { id } = await trpc.posts.add({ title: "Hi" });
console.log(await posts.rename({ id, title: "Hello" }));
await server.close();
