import { describeValue } from "@pipit/core/internal";

/** Name of the Triple header that reports to Java how lowercase attachment names are capitalized. */
export const spellingsField = "tri-header-convert";

/** Restores the capitalization of Java attachment names, since metadata and HTTP/2 header names are lowercase. */
export class AttachmentNames {
  readonly #java: ReadonlyMap<string, string>;
  /** The value of `tri-header-convert`: JSON that maps lowercase names to Java's. Undefined if there are no names. */
  readonly header: string | undefined;

  /** Stores the attachment names as Java spells them. @throws TypeError for an invalid metadata name */
  constructor(names: readonly string[] = []) {
    for (const name of names) {
      if (typeof name === "string" && /^[\w.-]{1,128}$/.test(name)) continue;
      throw new TypeError(`dubbo({ attachments }): expected names such as "traceId", got ${describeValue(name)}`);
    }
    this.#java = new Map(names.map((name) => [name.toLowerCase(), name]));
    this.header = names.length === 0 ? undefined : JSON.stringify(Object.fromEntries(this.#java));
  }

  /** The Java attachment name for a metadata name. */
  of(name: string): string {
    return this.#java.get(name) ?? name;
  }
}
