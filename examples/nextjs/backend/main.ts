import { createServer, memoryReplyStore } from "pipit";
import { Sessions, Sightings } from "./contract";
import { sessions } from "./sessions";
import { sightings } from "./sightings";

// The backend trusts its callers, so it listens only on this machine. Between machines, use mTLS.
const server = createServer({ replyStore: memoryReplyStore() }).handle(Sessions, sessions).handle(Sightings, sightings);
const { port } = await server.listen({ host: "127.0.0.1", port: process.env.BACKEND_PORT ?? 50051 });
console.log(`Listening on port ${port}`);
