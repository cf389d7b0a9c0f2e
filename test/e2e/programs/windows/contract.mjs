import { service, string, struct, unary } from "pipit";

export const Echo = service("shop.Echo", { say: unary(struct({ text: string }), struct({ text: string })) });
