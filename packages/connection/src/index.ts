export { listenTogether, openPort } from "./port/port.ts";
