import type { ProtoFile, ProtoRange, ProtoType } from "@pipit/protobuf";
import { maxFieldNumber } from "@pipit/protobuf/internal";
import type { TextEdits } from "../../text/text-edits.ts";

/** The file that contracts are written into, and what there is to say about it. */
export interface ExportTarget {
  readonly file: ProtoFile;
  readonly edits: TextEdits;
  /** What methods use that are in the file, but not in the contracts. Nothing is removed from these types. */
  readonly usedByOthers: ReadonlySet<ProtoType>;
  /** All names in the file, in full. What is added must have another one. */
  readonly names: Set<string>;
  /** New declarations for the end of the file. */
  readonly blocks: string[];
  /** What changes mean for clients that have the file as it was. */
  readonly notes: string[];
  /** What cannot be written. */
  readonly problems: string[];
}

/** Gives numbers that nothing has or had: above all that are used or reserved. */
export class Numbers {
  #next: number;
  readonly #end: number;

  /** @param reserved also the ranges that are left to extensions */
  constructor(used: readonly number[], reserved: readonly ProtoRange[]) {
    // `reserved 1000 to max` leaves the numbers below.
    const open = reserved.filter(({ last }) => last >= maxFieldNumber);
    const closed = reserved.filter(({ last }) => last < maxFieldNumber);
    this.#end = Math.min(maxFieldNumber + 1, ...open.map(({ first }) => first));
    this.#next = Math.max(0, ...used, ...closed.map(({ last }) => last)) + 1;
  }

  /** @throws Error if none is left */
  next(): number {
    // Protobuf keeps these for itself.
    if (this.#next >= 19_000 && this.#next < 20_000) this.#next = 20_000;
    if (this.#next >= this.#end)
      throw new Error(`All numbers from ${this.#end} on are reserved, so a new field has none`);
    return this.#next++;
  }
}

/** The statement that keeps a number and a name from being used again. */
export function reserve({ file }: ExportTarget, number: number, name: string): string {
  return `reserved ${number}; reserved ${file.syntax.startsWith("proto") ? JSON.stringify(name) : name};`;
}
