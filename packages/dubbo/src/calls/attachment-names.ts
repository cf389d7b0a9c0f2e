import { describeValue } from "@pipit/core/internal";

/** The header of Triple with {@link AttachmentNames.header}. */
export const spellingsField = "tri-header-convert";

/** The names of attachments that have capitals in Java. Those of metadata, and of headers in HTTP/2, are in lower case. */
export class AttachmentNames {
  readonly #java: ReadonlyMap<string, string>;
  /** Tells Java over Triple how to spell the names again: JSON, with the names in lower case as keys. Undefined if none has capitals. */
  readonly header: string | undefined;

  /** @throws TypeError for what can be no name of metadata */
  constructor(names: readonly string[] = []) {
    for (const name of names) {
      if (typeof name === "string" && /^[\w.-]{1,128}$/.test(name)) continue;
      throw new TypeError(`dubbo({ attachments }): expected names such as "traceId", got ${describeValue(name)}`);
    }
    this.#java = new Map(names.map((name) => [name.toLowerCase(), name]));
    this.header = names.length === 0 ? undefined : JSON.stringify(Object.fromEntries(this.#java));
  }

  /** How Java spells the name of metadata. */
  of(name: string): string {
    return this.#java.get(name) ?? name;
  }
}
