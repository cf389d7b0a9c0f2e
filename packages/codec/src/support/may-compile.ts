let isAllowed: boolean | undefined;

/**
 * Makes all codecs interpret their schemas, so that Pipit never calls `new Function`. Without this, Pipit tries it
 * once, which a Content-Security-Policy without `unsafe-eval` reports as a violation. Call it before the first message.
 */
export function disableCodeGeneration(): void {
  isAllowed = false;
}

/** Whether `new Function` is allowed in this runtime. Probed once, on first use. */
export function mayCompile(): boolean {
  if (isAllowed === undefined) {
    try {
      isAllowed = new Function("return true")() === true;
    } catch {
      isAllowed = false;
    }
  }
  return isAllowed;
}
