/* Warnings for input that only JavaScript programs can pass. Errors or conversions would change running programs. */

interface Host {
  readonly process?: { emitWarning?(text: string, type: string): void };
  readonly console: { warn(text: string): void };
}

const warned = /* @__PURE__ */ new Set<string>();

/** Emits a process warning, or logs it in a browser, once for each `topic`. */
export function warnOnce(topic: string, text: string): void {
  if (warned.has(topic)) return;
  warned.add(topic);
  const { process, console } = globalThis as unknown as Host;
  if (process?.emitWarning === undefined) console.warn(text);
  else process.emitWarning(text, "PipitWarning");
}
