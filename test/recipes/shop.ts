// The authentication of examples/shop, as the manual prints it.
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import type { Untyped } from "./support.ts";

const page = "docs/authentication.md";

/** Returns the shop's `identify`, with another `userOf`. */
export async function shopIdentify(userOf: (token: string) => unknown): Promise<Untyped> {
  const code = replaced(codeBlock(page, "// identify.ts"), /^import \{ userOf .*/m, "");
  return (await importCode<Untyped>(code, { given: { userOf } })).identify;
}

/**
 * Returns the shop's `identify` with its own `userOf`, which verifies with `key`, and the claims that it expects.
 *
 * @param libraries a folder whose `node_modules` has jose
 */
export async function shopJwt(key: unknown, libraries: string | undefined): Promise<Untyped> {
  const code = replaced(codeBlock(page, "// tokens.ts"), /^const key = .*/m, "");
  const { userOf, expected } = await importCode<Untyped>(code, { libraries, given: { key }, exports: ["expected"] });
  return { identify: await shopIdentify(userOf), expected };
}
