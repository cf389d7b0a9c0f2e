interface Host {
  readonly process?: { emitWarning?(text: string): void };
  readonly console: { warn(text: string): void };
}

const warned = /* @__PURE__ */ new Set<string>();

/** Emits a process warning, or logs it in a browser, unless the same text was emitted before. */
export function warnOnce(text: string): void {
  if (warned.has(text)) return;
  warned.add(text);
  const { process, console } = globalThis as unknown as Host;
  if (process?.emitWarning === undefined) console.warn(text);
  else process.emitWarning(text);
}
