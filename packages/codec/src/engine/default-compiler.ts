// `#compiler` without the `browser` and `pipit-json-only` import conditions.
export { compile as defaultCompiler } from "./compile.ts";
