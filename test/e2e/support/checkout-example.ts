// Reads and writes the SQLite files of an installed copy of examples/checkout, with that copy's driver.
import { readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

interface Sqlite {
  exec(sql: string): void;
  prepare(sql: string): { all(): { readonly cents: number }[] };
  close(): void;
}

/** Replaces the project's databases with those that the example of release 1.4 has left. */
export function restoreCheckoutOf14(project: string): void {
  for (const name of ["orders", "payments"]) {
    rmSync(join(project, `${name}.db`), { force: true });
    const database = open(project, name);
    database.exec(readFileSync(new URL(`checkout-1.4/${name}.sql`, import.meta.url), "utf8"));
    database.close();
  }
}

/** Returns the amount of each payment, oldest first. */
export function chargedCents(project: string): number[] {
  const database = open(project, "payments");
  const rows = database.prepare('SELECT "cents" FROM "Payment" ORDER BY "id"').all();
  database.close();
  return rows.map(({ cents }) => cents);
}

function open(project: string, name: string): Sqlite {
  const Database = createRequire(join(project, "package.json"))("libsql") as new (file: string) => Sqlite;
  return new Database(join(project, `${name}.db`));
}
