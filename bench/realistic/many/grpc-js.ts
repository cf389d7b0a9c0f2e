// Tuned grpc-js as a server of 300 methods; see ../program.ts.
import * as grpc from "@grpc/grpc-js";
import { serverOptions, tunedService } from "../grpc-js-setup.ts";
import { byMethod, exchangesOf } from "./methods.ts";

const handlers = byMethod((method): grpc.handleUnaryCall<{ page: number }, unknown> => {
  const replies = exchangesOf(method, "numbers").map(({ reply }) => reply);
  return ({ request, metadata }, reply) => {
    if (metadata.get("x-request-id").length === 0) reply(new Error("The request id is missing"));
    else void Promise.resolve().then(() => reply(null, replies[request.page]));
  };
});
const server = new grpc.Server(serverOptions);
server.addService(await tunedService("Many"), handlers);
server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, port) => console.log(String(port)));
