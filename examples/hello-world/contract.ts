import { service, string, struct, unary } from "pipit";

/** The contract, which server and client both import. `safe` lets the client retry the call. */
export const Greeter = service("helloworld.Greeter", {
  sayHello: unary(struct({ name: string }), struct({ message: string }), { idempotency: "safe" }),
});
