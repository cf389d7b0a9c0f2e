import { installedPython } from "../../../../tooling/tools.ts";

/** `OPENAPI_PYTHON` is a Python with openapi-spec-validator, schemathesis, and their dependency jsonschema. */
export async function install(): Promise<Record<"OPENAPI_PYTHON", string>> {
  return {
    OPENAPI_PYTHON: await installedPython("openapi", ["openapi-spec-validator==0.9.0", "schemathesis==4.32.5"]),
  };
}
