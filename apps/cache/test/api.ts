import type { KeyValueApi } from "@pipit/nodes/freeze-tests";
import { service, string, struct, unary } from "pipit";
import { Cache, Change } from "../src/contracts.ts";

const LegacyCache = service("cache.Cache", {
  put: unary(struct({ key: string, value: string }), Change, { idempotency: "idempotent" }),
});

export const api: KeyValueApi = {
  get: async (client, key, options) => (await client.service(Cache).get({ key }, options)).value,
  put: (client, key, value, options) => client.service(Cache).put({ key, value }, options),
  legacyPut: (client, key, value, options) => client.service(LegacyCache).put({ key, value }, options),
};
