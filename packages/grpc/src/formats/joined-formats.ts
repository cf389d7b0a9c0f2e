import type { Method, Service } from "@pipit/core";
import type { Formats, FoundMethod, ListServices, Lookup, MethodFormat } from "./formats.ts";

/** Combines the formats of protocols that share connections. The first with a method for the path serves it. */
export class JoinedFormats implements Formats {
  readonly contentType: string | undefined;
  readonly timeoutField: string | undefined;
  readonly needsFullWindow: boolean;
  readonly #parts: readonly Formats[];

  constructor(parts: readonly Formats[]) {
    this.#parts = [...parts.filter(({ takesAny }) => takesAny !== true), ...parts.filter(({ takesAny }) => takesAny)];
    const own = parts.find(({ contentType }) => contentType !== undefined);
    this.contentType = own?.contentType;
    this.timeoutField = own?.timeoutField;
    this.needsFullWindow = parts.some(({ needsFullWindow }) => needsFullWindow);
  }

  prepare(services: readonly Service[]): void {
    for (const part of this.#parts) part.prepare?.(services);
  }

  checkMethod(method: Method): void {
    for (const part of this.#parts) part.checkMethod?.(method);
  }

  of({ name }: Method): MethodFormat {
    throw new TypeError(`Cannot call ${name}: a client needs a transport with exactly one protocol`);
  }

  find(path: string, lookup: Lookup, services?: ListServices): FoundMethod | undefined {
    for (const part of this.#parts) {
      const found = part.find(path, lookup, services);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
