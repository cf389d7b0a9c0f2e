import type { Method, Service } from "@pipit/core";
import type { Formats, FoundMethod, Lookup, MethodFormat } from "./formats.ts";

/** The formats of several protocols that serve the same connections. A request belongs to the first that has a method for its path. */
export class JoinedFormats implements Formats {
  readonly contentType: string | undefined;
  readonly timeoutField: string | undefined;
  readonly #parts: readonly Formats[];

  constructor(parts: readonly Formats[]) {
    this.#parts = [...parts.filter(({ takesAny }) => takesAny !== true), ...parts.filter(({ takesAny }) => takesAny)];
    const own = parts.find(({ contentType }) => contentType !== undefined);
    this.contentType = own?.contentType;
    this.timeoutField = own?.timeoutField;
  }

  prepare(services: readonly Service[]): void {
    for (const part of this.#parts) part.prepare?.(services);
  }

  of({ name }: Method): MethodFormat {
    throw new TypeError(`Only servers speak several protocols on a connection, so ${name} cannot be called`);
  }

  find(path: string, lookup: Lookup): FoundMethod | undefined {
    for (const part of this.#parts) {
      const found = part.find(path, lookup);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
