// handlers.ts
import { setTimeout } from "node:timers/promises";
import { type Implementation, RpcError } from "pipit";
import type { Shop } from "./contract.ts";
import { db, store } from "./database.ts";

type Caller = { user: { id: string } };

export const handlers: Implementation<typeof Shop, Caller, "product"> = {
  async product({ name }, context) {
    const sql = "SELECT * FROM products WHERE name = $1";
    const [product] = (await db.query(sql, [name])).rows;
    if (!product) throw context.error("unknownProduct", { name });
    return product;
  },
  async setPrice({ name, cents }) {
    const sql = "UPDATE products SET cents = $2 WHERE name = $1";
    const { rowCount } = await db.query(sql, [name, cents]);
    if (rowCount === 0) throw new RpcError("not_found", "No such product");
    return {};
  },
  async buy({ item }, context) {
    const tx = store.transactionOf(context);
    const taken = await tx.query(
      `UPDATE products SET stock = stock - 1
       WHERE name = $1 AND stock > 0 RETURNING cents`,
      [item],
    );
    if (taken.rowCount === 0) throw context.error("soldOut", {});
    const { rows } = await tx.query(
      "INSERT INTO orders (owner, item, cents) VALUES ($1, $2, $3) RETURNING *",
      [context.user.id, item, taken.rows[0].cents],
    );
    return rows[0];
  },
  async *stock({ item }, { signal }) {
    for (;;) {
      const sql = "SELECT stock FROM products WHERE name = $1";
      yield (await db.query(sql, [item])).rows[0]?.stock ?? 0;
      await setTimeout(1_000, undefined, { signal });
    }
  },
  async orders(_, { user }) {
    const sql = "SELECT * FROM orders WHERE owner = $1 ORDER BY id";
    return (await db.query(sql, [user.id])).rows;
  },
};
