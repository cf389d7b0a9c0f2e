/** A server with default options. Its arguments name a shape, a schema and a protocol or "Connect". */
import { setTimeout as sleep } from "node:timers/promises";
import { compileToSource, precompiled } from "@pipit/codec";
import { array, bool, type Codec, createServer, message, optional } from "pipit";
import { http } from "pipit/http";
import * as z from "zod";
import { reportToParent } from "../report-to-parent.ts";
import { protocols, protoOf, storeOf, tableOf, uploadsOf } from "./protocols.ts";
import { type Schema, type Shape, shapes } from "./shapes.ts";

const [shapeName, schema, protocolName] = process.argv.slice(2) as [string, Schema, string];
const shape = shapes[shapeName] as Shape;
const table = tableOf(shape.codec);
const requests: Readonly<Record<Schema, () => unknown>> = {
  Pipit: () => table,
  precompiled: async () =>
    precompiled(table, await import(`data:text/javascript,${encodeURIComponent(compileToSource(table))}`)),
  "another version": () => tableOf(shape.codec, { added: optional(bool) }),
  generated: () => message({ rows: array(shape.codec as Codec<unknown>) }, { name: "test.Table" }),
  Zod: () => z.object({ rows: z.array(shape.zod as z.ZodType) }),
  "no schema": () => undefined,
};
const options =
  schema === "generated" && protocolName === "Dubbo" ? ({ idl: { format: "java", files: {} } } as const) : undefined;
const server = createServer().handle(storeOf(await requests[schema](), options), {
  save: ({ rows }) => ({ count: rows.length }),
});
if (protocolName === "native") {
  server.handle(uploadsOf(table), {
    async upload(items) {
      let count = 0;
      // The stream's further items arrive while the handler holds one.
      for await (const { rows } of items as AsyncIterable<{ rows: unknown[] }>)
        count += await sleep(100).then(() => rows.length);
      return { count };
    },
  });
}
const { port } = await server.listen({
  host: "127.0.0.1",
  transport: protocols[protocolName]?.transport(shape) ?? http({ proto: protoOf(shape) }),
});
reportToParent(port);
