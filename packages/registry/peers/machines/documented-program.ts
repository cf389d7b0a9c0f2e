import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClientOptions, service, string, tcp, unary } from "pipit";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import { patched, shopExample } from "../../../../tooling/shop-pages.ts";

/** Replaces the shop's contract. Its public method may not run twice, so that no retry hides a lost call. */
export const Shop = service("example.Shop", { product: unary(string, string) });

/** These replace the shop's database and users. Each reply names the process that sent it. */
const standIns: Readonly<Record<string, string>> = {
  "contract.ts": `import { service, string, unary } from "pipit";
    const closed = unary(string, string, { access: "user" });
    const others = { setPrice: closed, buy: closed, orders: closed, stock: closed };
    export const Shop = service("example.Shop", { product: unary(string, string, { access: "public" }), ...others });`,
  "handlers.ts": `export const handlers = { product: (name) => name + " " + process.env.HOSTNAME };`,
  "database.ts": "export const store = undefined, context = undefined, db = { end() {} };",
  "identify.ts": "export const identify = () => undefined;",
  "package.json": '{ "type": "module" }',
};

/** The manual's shop and its certificates in a folder of their own, with the changes that a page, or one of its sections, shows. */
export class DocumentedProgram {
  readonly folder: string = mkdtempSync(join(tmpdir(), "pipit-documented-"));
  /** By the names in their first lines. */
  readonly files: ReadonlyMap<string, string>;

  constructor(page: string, section?: string) {
    this.files = filesOf(page, section);
    this.write({ ...Object.fromEntries(this.files), ...standIns });
    for (const name of ["node_modules", "secrets"]) mkdirSync(join(this.folder, name));
    for (const name of ["pipit", "@pipit", "zod"]) {
      symlinkSync(join(root, "node_modules", name), join(this.folder, "node_modules", name));
    }
    for (const names of [["shop"], ["gateway"], ["public", "localhost"], ["issuer"]]) {
      execFileSync("bash", ["certificate.sh", ...names], { cwd: this.folder, stdio: "pipe" });
    }
  }

  /** Adds or replaces files, by name. */
  write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text);
  }

  secret(name: string): Buffer {
    return readFileSync(join(this.folder, "secrets", name));
  }

  /** The options with which a client passes for the gateway. */
  asGateway(): Pick<ClientOptions, "transport" | "serverName"> {
    const tls = { ca: this.secret("ca.pem"), cert: this.secret("gateway.pem"), key: this.secret("gateway.key") };
    return { transport: tcp({ tls }), serverName: () => "shop" };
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
  const files = shopExample();
  const blocks = text.matchAll(/^```(\w+)\n( ?(?:\/\/|#) ([\w@.-]+)\n[^]*?)^```$/gm);
  for (const [, language, code = "", name = ""] of blocks) {
    files.set(name, language === "diff" ? patched(files.get(name) ?? "", code) : code);
  }
  return files;
}
