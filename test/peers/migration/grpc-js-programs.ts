/** The grpc-js programs that the guide's server and client replace, by file name. */
export const oldPrograms: Readonly<Record<string, string>> = {
  "old-server.js": `
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const { acme } = grpc.loadPackageDefinition(
  loadSync("users.proto", { keepCase: true, longs: String, enums: String }),
);
const users = new Map([
  ["7", { display_name: "Ada", status: "STATUS_ACTIVE" }],
]);

const server = new grpc.Server();
server.addService(acme.Users.service, {
  getUser({ request }, callback) {
    const user = users.get(request.user_id);
    if (!user)
      return callback({ code: grpc.status.NOT_FOUND, details: "No such user" });
    callback(null, user);
  },
  listUsers(call) {
    for (const user of users.values()) call.write(user);
    call.end();
  },
});
server.bindAsync(
  "0.0.0.0:50051",
  grpc.ServerCredentials.createInsecure(),
  (error) => console.log(error ?? "Listening"),
);
`,
  "old-client.js": `
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const { acme } = grpc.loadPackageDefinition(
  loadSync("users.proto", { keepCase: true, longs: String, enums: String }),
);
const users = new acme.Users(
  "127.0.0.1:50051",
  grpc.credentials.createInsecure(),
);

for await (const user of users.listUsers({})) {
  if (user.status === "STATUS_ACTIVE") console.log(user.display_name);
}
users.getUser({ user_id: "8" }, { deadline: Date.now() + 30_000 }, (error) => {
  if (error?.code === grpc.status.NOT_FOUND) console.log(error.details);
  users.close();
});
`,
};
