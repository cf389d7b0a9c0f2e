import type { Service } from "@pipit/core";

/** What a module with contracts exports. */
export interface ContractModule {
  readonly contracts: readonly Service[];
  /** The names of exported codecs, by the codec and by its declaration. */
  readonly names: ReadonlyMap<unknown, string>;
}

/** Options of `pipit import`. */
export interface ImportOptions {
  /** Whether fields whose absence means zero may be left out when they are sent. */
  readonly optional: boolean;
}

/** What a file becomes that has the contracts of a module. */
export interface ExportedFile {
  readonly text: string;
  /** What the changes mean for clients that have the file as it was. */
  readonly notes: readonly string[];
  /** What cannot be written. Only if there is nothing may the text be used. */
  readonly problems: readonly string[];
}

/** Reads a file. Returns undefined if there is none. */
export type ReadFile = (path: string) => Uint8Array | undefined;

/** A language in which others write down their services. Its files are known by their ending. */
export interface IdlFormat {
  /** The source of a module with the contracts of a file. */
  importFile(path: string, read: ReadFile, options: ImportOptions): string;
  /** What a file becomes, which may not exist yet. */
  exportFile(module: ContractModule, path: string, read: ReadFile): ExportedFile;
  /** What of the contracts does not fit the file. */
  misfits(module: ContractModule, path: string, read: ReadFile): readonly string[];
  /** What breaks clients that have an older version of the file, which `readOld` reads. */
  breaks(module: ContractModule, path: string, read: ReadFile, readOld: ReadFile): readonly string[];
}
