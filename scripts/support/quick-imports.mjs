// Module hooks that spare a test process over a third of its loading time on Node 20. There, tsx searches the file system
// for every import statement, and reads each file in four asynchronous steps. tsx still compiles every file.
// They assume that no workspace has a symbolic link or a `package.json` among its sources and tests, or its own copy of a Pipit package.
// This file is JavaScript, because the worker threads of a test load it too, and have no tsx.
import { existsSync, readFileSync } from "node:fs";
import { register } from "node:module";
import { isMainThread } from "node:worker_threads";

// Node loads this file again in the thread that runs the hooks.
if (isMainThread) register(import.meta.url);

const rootUrl = new URL("../../", import.meta.url).href;
const workspaceFile = /^((packages|libs|apps)\/[^/]+\/(src|test)|test\/(integration|recipes|stress))\/[^?#]+\.ts$/;

/** Specifiers that mean the same module in every workspace. */
const sharedSpecifier = /^(node:|@pipit\/|pipit(\/|$))/;
/** @type {Map<string, import("node:module").ResolveFnOutput>} */
const resolved = new Map();

/**
 * Whether a URL is a source or test of a workspace. These are ES modules, and import each other by their exact names.
 *
 * @param {string} url
 */
function isWorkspaceFile(url) {
  return url.startsWith(rootUrl) && workspaceFile.test(url.slice(rootUrl.length));
}

/** @type {import("node:module").ResolveHook} */
export const resolve = async (specifier, context, nextResolve) => {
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

/** @type {import("node:module").LoadHook} */
export const load = (url, context, nextLoad) => {
  const contents = isWorkspaceFile(url) ? { source: readFileSync(new URL(url)) } : {};
  return nextLoad(url, { ...context, ...contents });
};
