// Tested in test/integration/validation/large-invalid-requests.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";

/**
 * Returns Valibot's global configuration, such as its `lang`, without importing the application's copy of Valibot.
 * `~standard.validate` passes it to the schema's `~run`, which is replaced for that one call.
 */
export function valibotConfigOf(schema: StandardSchemaV1): object | undefined {
  const run: unknown = Reflect.get(schema, "~run");
  let config: object | undefined;
  const record = (dataset: object, given: object): object => ((config = given), dataset);
  if (!Reflect.set(schema, "~run", record)) return undefined;
  try {
    void schema["~standard"].validate(undefined);
  } finally {
    Reflect.set(schema, "~run", run);
  }
  return config;
}
