// Reads the SQLite files of an installed copy of examples/checkout, with that copy's driver.
import { createRequire } from "node:module";
import { join } from "node:path";

interface Sqlite {
  prepare(sql: string): { all(): { readonly cents: number }[] };
  close(): void;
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
