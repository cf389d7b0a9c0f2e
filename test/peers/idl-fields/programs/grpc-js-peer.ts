// Like grpc_peer.py, with grpc-js and its own Protobuf library.
import { createRequire } from "node:module";
import { join } from "node:path";
import type { Untyped } from "../../values/libraries.ts";

const load = createRequire(join(process.env["GRPC_JS"] as string, "package.json"));
const js: Untyped = load(process.env["GRPC_JS"] as string);
const definition: unknown = load("@grpc/proto-loader").loadSync("users.proto", { defaults: true });
const { Users } = js.loadPackageDefinition(definition).peers;
const [role, port, patch = "{}"] = process.argv.slice(2);

if (role === "server") {
  const server = new js.Server();
  server.addService(Users.service, {
    update: ({ request }: Untyped, reply: Untyped) => reply(null, { name: JSON.stringify(request) }),
  });
  server.bindAsync("127.0.0.1:0", js.ServerCredentials.createInsecure(), (_: unknown, bound: number) =>
    console.log(String(bound)),
  );
  process.stdin.resume().on("end", () => server.forceShutdown());
} else {
  const users = new Users(`127.0.0.1:${port}`, js.credentials.createInsecure());
  users.update(JSON.parse(patch), (error: Untyped, user: unknown) => {
    console.log(JSON.stringify(error === null ? user : { error: error.details }));
    users.close();
  });
}
