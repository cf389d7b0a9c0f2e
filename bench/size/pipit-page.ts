// bench/size.ts replaces the contract with each of its siblings.
import { resumeStream } from "pipit";
import { createFetchClient } from "pipit/http/client";
import { Posts } from "./contract-zod.ts";

const posts = createFetchClient(Posts, { url: "/rpc" });
console.log(await posts.get({ id: 1 }));
for await (const post of resumeStream(posts.watch, () => ({ id: 1 }))) console.log(post);
