import { printWarning } from "../system/system-runtime.ts";
import type { Method } from "./contract.ts";

/** A process warning that is emitted at most once per method. */
export interface MethodWarning {
  /** Whether the method has had this warning. Ask first, so that later calls pay for no check and no text. */
  wasEmitted(method: Method): boolean;
  /** Emits the warning, unless the method has had it. */
  emit(method: Method, text: string): void;
}

/**
 * Creates one kind of warning. Mark a call at the top level of a module as pure, so that bundlers can drop it.
 *
 * @param type the warning's `name`. Default: "Warning"
 */
export function warningPerMethod(type?: string): MethodWarning {
  const warned = new WeakSet<Method>();
  return {
    wasEmitted: (method) => warned.has(method),
    emit(method, text) {
      if (warned.has(method)) return;
      warned.add(method);
      printWarning(text, type);
    },
  };
}
