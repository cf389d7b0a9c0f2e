import { array, service, string, unary } from "pipit";

/** Returns a list of strings, with and without a schema. */
export const Texts = service("browser.Texts", {
  codec: unary(string, array(string)),
  types: unary<string, string[]>(),
});
