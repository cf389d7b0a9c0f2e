import type { Method } from "@pipit/core";
import { emitWarning, methodPath } from "@pipit/core/internal";

/**
 * Warns if a handler is written for grpc-js: it calls its second parameter, or uses its first as a Node stream. The
 * errors of such a handler do not name the cause. The check reads source text and is a heuristic, so it never throws.
 */
export function warnIfCallbackStyle(method: Method, handler: (...args: never[]) => unknown): void {
  const source = Function.prototype.toString.call(handler);
  const [, first, second] = /^[\w\s$*]*\(\s*(\w+|\{[^{}]*\})\s*(?:,\s*(\w+)\s*)?\)/.exec(source) ?? [];
  // Minified code reuses short names in inner scopes, so an unusual name counts only with `null` as its first argument.
  const firstArgument = second === "callback" || second === "cb" ? "" : "\\s*null\\s*,";
  const callsBack = second !== undefined && new RegExp(`[^\\w$.]${second}\\(${firstArgument}`).test(source);
  const usesStream = first === "call" && method.kind !== "unary" && /[^\w$.]call\.(?:write|on)\(/.test(source);
  if (!callsBack && !usesStream) return;
  emitWarning(
    new TypeError(
      `The handler of ${methodPath(method)} is written for grpc-js, with a callback or a call object. A handler takes ` +
        "(request, context) and returns its reply or throws; a streaming handler uses for await and yield",
    ),
  );
}
