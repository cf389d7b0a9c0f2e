// What clients in Java send, as bytes.

/** A text of less than 256 characters in Hessian2, in hex. */
export const ascii = (text: string): string =>
  (text.length < 32 ? "" : "30") + text.length.toString(16).padStart(2, "0") + Buffer.from(text).toString("hex");

/** A frame with this body, in hex. */
export function frame(flags: string, id: number, body: string): Buffer {
  const size = (body.length / 2).toString(16).padStart(8, "0");
  return Buffer.from(`dabb${flags}${id.toString(16).padStart(16, "0")}${size}${body}`, "hex");
}

/** How requests to `demo.Greeter` begin. */
export const head = (version: string): string => ascii("2.0.2") + ascii("demo.Greeter") + ascii(version);

/** A request for `sayHello("you")` as Dubbo 2.7 writes it. */
export const hello = (version = "0.0.0"): string =>
  `${head(version)}${ascii("sayHello")}${ascii("Ljava/lang/String;")}${ascii("you")}48${ascii("timeout")}${ascii("1000")}5a`;
