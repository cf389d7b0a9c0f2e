import { test } from "node:test";
import { assertEmptyFormRejected } from "../../../packages/conformance/test/support/empty-form.ts";
import { load } from "./libraries.ts";

const [{ Schema: S3 }, { Schema: S4 }, { type }] = await Promise.all([
  load("effect3"),
  load("effect"),
  load("arktype"),
]);
const hasKey = (patch: object): boolean => Object.keys(patch).length > 0;

test("ArkType and Effect: a refinement that requires at least one key rejects an empty form", () => {
  const Patch = type({ "email?": "string | undefined" }).narrow(hasKey);
  return assertEmptyFormRejected([
    Patch,
    Patch.or({ id: "number" }),
    S3.standardSchemaV1(S3.Struct({ email: S3.optional(S3.String) }).pipe(S3.filter(hasKey))),
    S4.toStandardSchemaV1(S4.Struct({ email: S4.optional(S4.String) }).check(S4.makeFilter(hasKey))),
  ]);
});
