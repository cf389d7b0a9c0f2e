import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";
import type { Field, Scenario, Type } from "./model.ts";
import { drawValidValue, drawValue } from "./values.ts";

const presences = ["required", "required", "optional", "optional", "nullable", "nullish", "default"] as const;
const declarations = ["plain", "plain", "optional", "required", "default", "wrapper", "oneof", "narrow"] as const;
const containers = ["list", "record"] as const;
const valuesPerScenario = 8;

export function scenarioOf(seed: number): Scenario {
  const random = new RandomChoices(seededRandom(seed));
  const library = random.of(["zod", "struct"] as const);
  const protocol = random.of(["grpc", "grpc", "protojson", "thrift", "thrift"] as const);
  const files: Scenario["file"][] = ["handwritten", "handwritten"];
  if (protocol !== "thrift") files.push("proto2", "exported without comments");
  // The export of a .thrift needs codecs.
  if (protocol !== "thrift" || library === "struct") files.push("exported", "exported again");
  const file = random.of(files);
  const part = random.of(["request", "reply"] as const);
  const fields = drawFields(random, library, 0);
  const values = Array.from({ length: valuesPerScenario }, () => drawValue(random, fields));
  return { library, protocol, file, part, fields, values };
}

/** Draws few fields, because one refused field hides the others. */
function drawFields(random: RandomChoices, library: Scenario["library"], depth: number): Field[] {
  return ["first", "second", "third"].slice(0, 1 + random.below(depth === 0 ? 3 : 2)).map((word) => {
    const type = drawType(random, library, depth);
    const presence = random.of(presences);
    return {
      name: random.chance(0.07) ? `${word}_value` : random.of([word, `${word}Value`]),
      type,
      presence,
      ...(presence === "default" && { default: drawValidValue(random, type) }),
      declaration: random.chance(0.05) ? "missing" : random.of(declarations),
      ...(random.chance(0.3) && { earlier: random.of([...presences, "missing", "missing"] as const) }),
    };
  });
}

function drawType(random: RandomChoices, library: Scenario["library"], depth: number, isItem = false): Type {
  const scalars = ["bool", "int", "float", "string", "enum"] as const;
  const kind = random.of([...scalars, ...(depth < 2 ? (["object"] as const) : []), ...(isItem ? [] : containers)]);
  switch (kind) {
    case "enum":
      return { kind, hasFallback: library === "struct" && random.chance(0.4), hasUnspecified: random.chance(0.5) };
    case "list":
    case "record":
      return { kind, of: drawType(random, library, depth, true) };
    case "object":
      return { kind, fields: drawFields(random, library, depth + 1) };
    default:
      return { kind };
  }
}
