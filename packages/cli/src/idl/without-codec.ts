/** Messages that have a validator or only a TypeScript type. `matchService` accepts any declaration for them. */
import type { Service } from "@pipit/core";

/** The result of comparing such a message with an IDL file. Each line starts with a path. */
export interface Comparison {
  /** Whether the user maintains the message, and not the export. Its contradictions then fail only the check. */
  readonly isHandWritten: boolean;
  /** The differences that make calls fail or lose a field. */
  readonly contradictions: readonly string[];
  /** The parts that cannot be compared, or of which only some values arrive intact. */
  readonly unverified: readonly string[];
  /** The unverified parts that the export can no longer keep up to date. They stop the export, but pass the check. */
  readonly unexportable?: readonly string[];
}

interface Message {
  readonly method: string;
  readonly role: "request" | "response" | { readonly error: string };
  readonly source: unknown;
  /** Such as `shop.Shop/find request`. */
  readonly path: string;
}

/** Lists the requests, replies and declared errors of a contract that have no codec. */
export function messagesWithoutCodec(contract: Service): readonly Message[] {
  return Object.values(contract.methods).flatMap(({ name: method, kind, request, response, errors }) => {
    const path = `${contract.name}/${method}`;
    const messages: Message[] = [{ method, role: "request", source: request, path: `${path} request` }];
    if (kind !== "oneway") messages.push({ method, role: "response", source: response, path: `${path} reply` });
    for (const [error, source] of Object.entries(errors)) {
      messages.push({ method, role: { error }, source, path: `${path} error ${error}` });
    }
    return messages.filter(({ source }) => !("~def" in Object(source)));
  });
}
