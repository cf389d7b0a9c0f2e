// `#compiler` under the `browser` or `pipit-json-only` import condition: JSON does not need the code generator.
export const defaultCompiler = undefined;
