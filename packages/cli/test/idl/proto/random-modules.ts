/** Random contract modules in which services, methods and exported schemas compete for a few names. */
import * as fc from "fast-check";
import { bidi, clientStream, serverStream, service, string, struct, unary } from "pipit";
import * as z from "zod";
import type { ContractModule } from "../../../src/idl/export.ts";
import { pascalCase } from "../../../src/idl/names.ts";
import { anyType } from "../random-contracts.ts";
import { messages } from "./random-validators.ts";

const serviceNames = ["Users", "Orders", "User"];
/** Each is also the name of a message: an exported schema's, or one that the export chooses, with or without a prefix. */
const methodNames = ["createUser", "user", "list", "listRequest", "listResponse", "usersListRequest", "listRequest2"];
const schemaCount = 5;

const anySchema: fc.Arbitrary<unknown> = fc.oneof(
  fc.constant(undefined).map(() => struct({ id: string })),
  fc.constant(undefined).map(() => z.object({ id: z.string() })),
  anyType,
  messages.map(({ schema }) => schema),
);

const anyMethod = fc.record({
  name: fc.constantFrom(...methodNames),
  declare: fc.constantFrom(unary, serverStream, clientStream, bidi),
  request: fc.nat(schemaCount - 1),
  response: fc.nat(schemaCount - 1),
});

const anyService = fc.record({
  name: fc.constantFrom(...serviceNames),
  methods: fc.uniqueArray(anyMethod, { minLength: 1, maxLength: 4, selector: ({ name }) => name }),
});

/** One version of a module, and whether its export has `--service-prefix`. */
export interface ModuleVersion {
  readonly module: ContractModule;
  readonly servicePrefix: boolean;
}

/** Given a package name, returns a module with only the first method of each service, and then with all methods. */
export const growingModules: fc.Arbitrary<(packageName: string) => readonly ModuleVersion[]> = fc
  .record({
    schemas: fc.array(anySchema, { minLength: schemaCount, maxLength: schemaCount }),
    exportNames: fc.shuffledSubarray(methodNames.map(pascalCase), { maxLength: schemaCount }),
    services: fc.uniqueArray(anyService, { minLength: 1, selector: ({ name }) => name }),
    flags: fc.tuple(fc.boolean(), fc.boolean()),
  })
  .map(({ schemas, exportNames, services, flags }) => (packageName) => {
    // Only the first version's schemas get names. A later name would select the file's message of that name.
    const firstMethods = services.flatMap(({ methods }) => methods.slice(0, 1));
    const used = new Set(firstMethods.flatMap(({ request, response }) => [request, response]));
    const names = new Map(exportNames.flatMap((name, i) => (used.has(i) ? [[schemas[i], name] as const] : [])));
    return flags.map((servicePrefix, version) => {
      const contracts = services.map(({ name, methods }) => {
        const entries = (version === 0 ? methods.slice(0, 1) : methods).map((method) => [
          method.name,
          (method.declare as typeof unary)(schemas[method.request] as never, schemas[method.response] as never),
        ]);
        return service(`${packageName}.${name}`, Object.fromEntries(entries));
      });
      return { module: { contracts, names }, servicePrefix };
    });
  });
