// `#binary` without the `pipit-json-only` import condition: the parts of the binary format that every codec refers to.
export {
  beginHeavyValues,
  checkHeavyValues,
  endHeavyValues,
  hadTooManyHeavyValues,
  heavyValuesSoFar,
} from "../bytes/heavy-values.ts";
export { Slabs } from "../bytes/slabs.ts";
export { Writer } from "../bytes/writer.ts";
export { CompileCounter } from "../support/compile-counter.ts";
export { objectMaker } from "../support/fast-objects.ts";
export { interpretDecode, interpretEncode } from "./interpreter.ts";
export { fieldOf, membersNode } from "./members.ts";
export { planOf } from "./plan.ts";
