// A module hook that resolves the specifiers in `VALIDATORS` from other folders than the repository's.
import type { ResolveHookSync } from "node:module";
import { pathToFileURL } from "node:url";

const folders = JSON.parse(process.env["VALIDATORS"] ?? "{}") as Readonly<Record<string, string>>;

export const resolve: ResolveHookSync = (specifier, context, next) => {
  const folder = context.parentURL?.includes("/node_modules/") === true ? undefined : folders[specifier];
  return next(specifier, folder === undefined ? context : { ...context, parentURL: pathToFileURL(folder).href });
};
