import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

/** Most files in one process. */
const maxFiles = 15;
/** Folders whose tests run in memory, and leave their process as it was. */
const sharing =
  /^(?:\w+\/[^/]+\/src|packages\/(?:client|codec|protobuf)\/test|packages\/conformance\/test\/guarantees)\//;

/**
 * Puts test files together that can share a process. To start one and load the packages costs up to a second of CPU time, more than most of these
 * files need for their tests.
 */
export function batchesOf(files: readonly string[]): string[][] {
  const batches: string[][] = [];
  const open = new Map<string, string[]>(); // by folder
  for (const file of files) {
    const folder = sharing.exec(file)?.[0];
    const last = folder === undefined ? undefined : open.get(folder);
    if (last !== undefined && last.length < maxFiles && !last.includes(file)) {
      last.push(file);
      continue;
    }
    const batch = [file];
    batches.push(batch);
    if (folder !== undefined) open.set(folder, batch);
  }
  return batches;
}

/** Writes the files that run batches. */
export class BatchEntries implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "pipit-tests-"));
  #count = 0;

  /**
   * The file that runs these. Before the tests of each it has one with the file's path as its name: node:test names the file in which a test
   * stands, which for a shared suite is another one.
   */
  entry(files: readonly string[]): string {
    if (files.length === 1) return resolve(files[0] as string);
    const path = join(this.#folder, `${this.#count++}.test.mjs`);
    const lines = files.map(
      (file) =>
        `test(${JSON.stringify(file)}, () => {});\nawait import(${JSON.stringify(pathToFileURL(file).href)});\n`,
    );
    writeFileSync(path, `import { test } from "node:test";\n${lines.join("")}`);
    return path;
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
