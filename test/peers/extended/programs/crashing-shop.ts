// A server that dies after its ORM has written, and before the reply is stored. The request names the ORM.
import { Pool } from "pg";
import { createServer } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";
import { Shop } from "../../postgres/shop.ts";
import { orms } from "../orms.ts";

const server = createServer({ replyStore: postgresReplyStore(new Pool()) }).handle(Shop, {
  async buy(name, context) {
    await orms[name]?.(context.transaction).insert("before the crash");
    process.kill(process.pid, "SIGKILL");
    return name;
  },
});
process.once("disconnect", () => process.exit());
process.send?.((await server.listen()).port);
