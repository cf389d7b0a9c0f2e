// Temporal values in the commands, with Valibot and ArkType. test/validators/temporal.test.ts has Zod and codecs.
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { testTemporalCommands } from "../../test/validators/temporal.ts";

const library = createRequire(process.env["VALIDATORS"] as string);
const urlOf = (name: string): string => pathToFileURL(library.resolve(name)).href;

testTemporalCommands({
  name: "Valibot",
  imports: `import * as v from "${urlOf("valibot")}";
    import { toStandardJsonSchema } from "${urlOf("@valibot/to-json-schema")}";`,
  object: (fields) => `toStandardJsonSchema(v.object(${fields}))`,
  instance: (className) => `v.instance(${className})`,
  text: "v.string()",
});
testTemporalCommands({
  name: "ArkType",
  imports: `import { type } from "${urlOf("arktype")}";`,
  object: (fields) => `type(${fields})`,
  instance: (className) => `type.instanceOf(${className})`,
  text: '"string"',
});
