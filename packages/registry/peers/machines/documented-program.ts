import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { service, string, unary } from "pipit";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";

/** The contract of the manual's deployments, here open to every caller. Its method may not run twice, so that no retry hides a lost call. */
export const Quotes = service("example.Quotes", { price: unary(string, string) });

const contractFile = `
import { service, string, unary } from "pipit";
export const Quotes = service("example.Quotes", { price: unary(string, string) });
export const identify = () => "anyone";
export const handlers = { price: (symbol) => symbol + " " + process.env.HOSTNAME };
`;

/** The files that a page of the manual, or one of its sections, shows, in a folder of their own. */
export class DocumentedProgram {
  readonly folder: string = mkdtempSync(join(tmpdir(), "pipit-documented-"));
  /** By the names in their first lines. */
  readonly files: ReadonlyMap<string, string>;

  constructor(page: string, section?: string) {
    this.files = filesOf(page, section);
    const others = { "quotes.js": contractFile, "quotes.ts": contractFile, "package.json": '{ "type": "module" }' };
    for (const [name, text] of [...this.files, ...Object.entries(others)]) writeFileSync(join(this.folder, name), text);
    mkdirSync(join(this.folder, "node_modules"));
    for (const name of ["pipit", "@pipit"]) {
      symlinkSync(join(root, "node_modules", name), join(this.folder, "node_modules", name));
    }
  }

  /** Makes a program one file that runs without the sources, and starts faster. */
  async bundle(name: string, output: string): Promise<void> {
    const options = ["--bundle", "--conditions=pipit-source", "--platform=node", "--format=esm", "--allow-overwrite"];
    const { ok, output: text } = await run("esbuild", [name, ...options, `--outfile=${output}`], { cwd: this.folder });
    if (!ok) throw new Error(text);
  }

  close(): void {
    rmSync(this.folder, { recursive: true });
  }
}

function filesOf(page: string, section: string | undefined): ReadonlyMap<string, string> {
  const whole = readFileSync(join(root, page), "utf8");
  const text = section === undefined ? whole : whole.split(/^## /m).find((part) => part.startsWith(`${section}\n`));
  if (text === undefined) throw new Error(`${page} has no section "${section}"`);
  const blocks = text.matchAll(/^```\w+\n(?:\/\/|#) (?<name>[\w.-]+\.\w+)\b[^\n]*\n(?<content>[\s\S]*?)^```$/gm);
  return new Map(Array.from(blocks, ({ groups = {} }) => [groups["name"] ?? "", groups["content"] ?? ""]));
}
