// migrate.ts
import { db } from "./database.ts";

await db.query(`
  CREATE TABLE products (
    name text PRIMARY KEY, cents integer NOT NULL, stock integer NOT NULL
  );
  CREATE TABLE orders (
    id serial PRIMARY KEY, owner text NOT NULL,
    item text NOT NULL, cents integer NOT NULL, delivery date
  );
  INSERT INTO products VALUES ('tea', 450, 100);
`);
await db.end();
