import { createRequire } from "node:module";
import { join } from "node:path";
import { arkTypeRows, effectRows, valibotRows, zod3Rows } from "./library-rows.ts";
import type { Row } from "./rows.ts";
import { arkTypeKit, sharedRows, valibotKit, zodKit } from "./shared-rows.ts";
import { zodRows } from "./zod-rows.ts";

/** The libraries whose rows are known. */
export type Library = "Zod 4" | "Zod 3" | "Valibot" | "ArkType" | "Effect Schema";

/** Loads a library as the package in `folder` would, and returns its rows. */
export function rowsOf(library: Library, folder: string): Record<string, Row> {
  const require = createRequire(join(folder, "package.json"));
  switch (library) {
    case "Zod 4":
      return { ...sharedRows(zodKit(require("zod"))), ...zodRows(require("zod"), require("zod/mini")) };
    case "Zod 3":
      return { ...sharedRows(zodKit(require("zod/v3"))), ...zod3Rows(require("zod/v3")) };
    case "Valibot":
      return { ...sharedRows(valibotKit(require("valibot"))), ...valibotRows(require("valibot")) };
    case "ArkType":
      return { ...sharedRows(arkTypeKit(require("arktype"))), ...arkTypeRows(require("arktype")) };
    case "Effect Schema":
      return effectRows(require("effect/Schema"));
  }
}
