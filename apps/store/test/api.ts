import type { KeyValueApi } from "@pipit/nodes/freeze-tests";
import { nullable, service, string, struct, unary } from "pipit";
import { Store } from "../src/contracts.ts";

const LegacyStore = service("store.Store", {
  put: unary(struct({ id: string, value: nullable(string) }), struct({}), { idempotency: "idempotent" }),
});

export const api: KeyValueApi = {
  get: async (client, id, options) => (await client.service(Store).get({ id }, options)).value,
  put: (client, id, value, options) => client.service(Store).put({ id, value }, options),
  legacyPut: (client, id, value, options) => client.service(LegacyStore).put({ id, value }, options),
  delete: (client, id, _value, options) => client.service(Store).put({ id, value: null }, options),
};
