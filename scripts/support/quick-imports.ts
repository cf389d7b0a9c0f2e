// Module hooks that spare a test process over a third of its loading time on Node 20. There, tsx searches the file system
// for every import statement, and reads each file in four asynchronous steps. tsx still compiles every file.
import { existsSync, readFileSync } from "node:fs";
import { type LoadHook, register, type ResolveFnOutput, type ResolveHook } from "node:module";
import { isMainThread } from "node:worker_threads";

// Node loads this file a second time, in the thread that runs the hooks.
if (isMainThread) register(import.meta.url);

const rootUrl = new URL("../../", import.meta.url).href;

/** Specifiers that mean the same module in every workspace. */
const sharedSpecifier = /^(node:|@pipit\/|pipit(\/|$))/;
const resolved = new Map<string, ResolveFnOutput>();

/** Whether a URL is a source or test of a workspace. These are ES modules, and import each other by their exact names. */
function isWorkspaceFile(url: string): boolean {
  return (
    url.startsWith(rootUrl) && /^(packages|libs|apps)\/[^/]+\/(src|test)\/[^?#]+\.ts$/.test(url.slice(rootUrl.length))
  );
}

export const resolve: ResolveHook = async (specifier, context, nextResolve) => {
  if (!isWorkspaceFile(context.parentURL ?? "")) return nextResolve(specifier, context);
  if (sharedSpecifier.test(specifier)) {
    const module = resolved.get(specifier) ?? (await nextResolve(specifier, context));
    resolved.set(specifier, module);
    return { ...module, shortCircuit: true };
  }
  const url = new URL(specifier, context.parentURL);
  const isExact = specifier.startsWith(".") && isWorkspaceFile(url.href) && existsSync(url);
  return isExact ? { url: url.href, format: "module", shortCircuit: true } : nextResolve(specifier, context);
};

export const load: LoadHook = (url, context, nextLoad) => {
  const contents = isWorkspaceFile(url) ? { source: readFileSync(new URL(url)) } : {};
  return nextLoad(url, { ...context, ...contents });
};
