/*
 * Whoever receives a validated message validates it again, and must arrive at the same output. So a server's reply and a
 * gateway's request are both sent as the output if the schema leaves that alone, or else as the schema's inverse of it.
 */
import { runBackwards } from "@pipit/codec/internal";
import { Copier } from "./plain-data.ts";

/** Like {@link runBackwards}, with the message as plain data. */
export function inverseOf(...args: Parameters<typeof runBackwards>): [message: unknown, isInverse: boolean] {
  const [message, isInverse] = runBackwards(...args);
  return [new Copier().copy(message), isInverse];
}
