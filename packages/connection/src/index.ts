export type { Listener } from "@pipit/core";
export { listenTogether, openPort } from "./port/port.ts";
