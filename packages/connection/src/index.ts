export type { Listener } from "@pipit/core";
export { listenTogether } from "./port/listen-together.ts";
export { openPort } from "./port/port.ts";
