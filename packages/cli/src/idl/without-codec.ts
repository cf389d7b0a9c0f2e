/** Messages that have a validator or only a TypeScript type. `matchService` accepts any declaration for them. */
import type { Service } from "@pipit/core";
import type { MatchResult, Side } from "@pipit/formats/internal";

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

/**
 * Lists what a client or server refuses in a contract's validators. A refusal that concerns only servers passes the
 * check, because the contract may describe a third party's service.
 */
export function refusedValidators(match: (side?: Side) => MatchResult<unknown>): Comparison {
  const added = (side: Side, base?: Side): readonly string[] => {
    const known = new Set(match(base).mismatches);
    return match(side).mismatches.filter((line) => !known.has(line));
  };
  const unverified = added("server", "client").map((line) => `${line}. Until then, a Pipit server refuses to listen`);
  return { isHandWritten: true, contradictions: added("client"), unverified };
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
