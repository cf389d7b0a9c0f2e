/** A process that would run for ever after its first signal: the server waits for `onClosed`, which never ends. */
import { createServer, shutdownOnSignals } from "pipit";

const server = createServer();
await server.listen();
shutdownOnSignals(server, {
  onClosed() {
    process.stdout.write("closed\n");
    return new Promise(() => setInterval(() => undefined, 60_000));
  },
});
if (process.argv[2] === "listens") process.on("SIGTERM", () => undefined);
process.stdout.write("serves\n");
