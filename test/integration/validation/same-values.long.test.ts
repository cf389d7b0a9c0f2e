// `SEED=7 RUNS=2000` tries other and more schemas. ArkType is in peers/values.
import { test } from "node:test";
import { valibotSchema, zodSchema } from "../../../packages/conformance/test/support/random-schemas.ts";
import { assertSameValues } from "../../../packages/conformance/test/support/same-values.ts";

test("a value arrives on every transport as Zod parses it", () => assertSameValues(zodSchema));
test("a value arrives on every transport as Valibot parses it", () => assertSameValues(valibotSchema));
