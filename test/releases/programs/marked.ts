// Serves the contract of marked-api.ts over gRPC with a `.proto` file, and prints its address. For each address that
// it is given as a line, calls that server and prints what has arrived in each direction.
import { createInterface } from "node:readline";
import { createClient, createServer } from "pipit";
import { grpc } from "pipit/grpc";
import { Notes, Patch, patches } from "./marked-api.ts";

const [proto = ""] = process.argv.slice(2);
const server = createServer().handle(Notes, {
  describe: (patch) => JSON.stringify(patch),
  parse: (json) => Patch.parse(JSON.parse(json)),
  titles: (titles) => titles,
  reset() {},
});
console.log(JSON.stringify(`127.0.0.1:${(await server.listen({ transport: grpc({ proto }) })).port}`));

for await (const target of createInterface(process.stdin)) {
  await using client = createClient({ target, transport: grpc({ proto }) });
  const notes = client.service(Notes);
  const arrived = {
    requests: await Promise.all(
      patches.map(async (patch): Promise<unknown> => JSON.parse(await notes.describe(patch))),
    ),
    replies: await Promise.all(patches.map((patch) => notes.parse(JSON.stringify(patch)))),
    titles: await Promise.all([null, [], ["", "Tee 🐦"]].map((titles) => notes.titles(titles))),
    reset: typeof (await notes.reset()),
  };
  console.log(JSON.stringify(arrived));
}
