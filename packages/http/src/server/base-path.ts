// Tested in packages/http/test/server/base-path.test.ts.

/** Matches a path up to its first segment `rpc`, as in `/api/rpc`. */
const upToRpc = /^.*?\/rpc(?=\/)/;

/** Whether a path equals the option `basePath`, in which a segment `*` stands for any one segment that is not empty. */
export function matchesBasePath(path: string, basePath: string): boolean {
  if (path === basePath) return true;
  const [given, expected] = [path.split("/"), basePath.split("/")];
  const matches = (segment: string, i: number): boolean => segment === given[i] || (segment === "*" && given[i] !== "");
  return given.length === expected.length && expected.every(matches);
}

/**
 * The prefix that must precede `/SERVICE/METHOD` in a mounted handler without the option `basePath`. Any further prefix
 * would be a second path to the method, which a proxy or a middleware that guards the first would not recognize.
 *
 * @param prefix what precedes `/SERVICE/METHOD` in the request
 * @param isBelowMount whether the host has removed its own prefix already
 */
export function defaultBasePath(prefix: string, isBelowMount: boolean): string {
  return isBelowMount || prefix === "" ? "" : (upToRpc.exec(`${prefix}/`)?.[0] ?? "/rpc");
}
