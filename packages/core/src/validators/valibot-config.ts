// Tested in test/integration/validation/large-invalid-requests.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import type { Validation } from "@pipit/codec/internal";

interface Valibot extends StandardSchemaV1 {
  /** What Valibot's `safeParse` calls. `~standard.validate` takes no configuration. */
  "~run"(dataset: { value: unknown }, config: { abortEarly: boolean }): Validation;
}

/** Validates a value, and asks Valibot to stop at the first issue. Other libraries run as usual. */
export function runUntilFirstIssue(schema: StandardSchemaV1, value: unknown): Validation {
  if (!isValibot(schema)) return schema["~standard"].validate(value);
  return schema["~run"]({ value }, { ...valibotConfigOf(schema), abortEarly: true });
}

function isValibot(schema: StandardSchemaV1): schema is Valibot {
  return schema["~standard"].vendor === "valibot" && "~run" in schema;
}

/**
 * Returns Valibot's global configuration, such as its `lang`, without importing the application's copy of Valibot.
 * `~standard.validate` passes it to the schema's `~run`, which is replaced for that one call.
 */
function valibotConfigOf(schema: StandardSchemaV1): object | undefined {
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
