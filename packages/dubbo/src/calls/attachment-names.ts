import type { Metadata } from "@pipit/core";
import { describeValue, spellingOf } from "@pipit/core/internal";

/** Name of the Triple header that reports to Java how lowercase attachment names are capitalized. */
export const spellingsField = "tri-header-convert";

/** Names that Dubbo and tracers read in lower case, and `_to`, whose capitals would set Java's timeout. */
const alwaysLowerCase: ReadonlySet<string> = new Set([
  "token",
  "dubbo.tag",
  "dubbo.force.tag",
  "traceparent",
  "tracestate",
  "baggage",
  "_to",
]);

/** Spells attachment names for Java, which is case-sensitive: as the option lists them, or else as they were set. */
export class AttachmentNames {
  readonly #java: ReadonlyMap<string, string>;

  /** Stores the attachment names as Java spells them. @throws TypeError for an invalid metadata name */
  constructor(names: readonly string[] = []) {
    for (const name of names) {
      if (typeof name === "string" && /^[\w.-]{1,128}$/.test(name)) continue;
      throw new TypeError(`dubbo({ attachments }): expected names such as "traceId", got ${describeValue(name)}`);
    }
    this.#java = new Map(names.map((name) => [name.toLowerCase(), name]));
  }

  /** The Java attachment name for a name in lower case. */
  of(name: string, metadata: Metadata | undefined): string {
    return (
      this.#java.get(name) ?? (metadata === undefined || alwaysLowerCase.has(name) ? name : spellingOf(metadata, name))
    );
  }

  /** The value of `tri-header-convert`: JSON that maps lowercase names to Java's. Undefined if none has capitals. */
  headerFor(metadata: Metadata | undefined): string | undefined {
    const spellings: [string, string][] = [];
    for (const [field] of metadata ?? []) {
      // Java removes the suffix of a binary header before it looks the name up.
      const name = field.replace(/-bin$/, "");
      const spelling = this.#java.get(name) ?? this.of(field, metadata).slice(0, name.length);
      if (spelling !== name) spellings.push([name, spelling]);
    }
    return spellings.length === 0 ? undefined : JSON.stringify(Object.fromEntries(spellings));
  }
}
