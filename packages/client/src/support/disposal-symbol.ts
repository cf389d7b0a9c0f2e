/**
 * The key of the method that `using` or `await using` calls. Where the runtime lacks the symbol, as WebKit does, code
 * compiled by esbuild looks for a registered symbol instead.
 */
export function disposalSymbol<Name extends "dispose" | "asyncDispose">(name: Name): SymbolConstructor[Name] {
  return Symbol[name] ?? Symbol.for(`Symbol.${name}`);
}
