// `#untransferable` in a web page, which cannot protect a buffer from `postMessage`. Each message is then copied.

/** Reports that the platform does not support this. */
export function makeUntransferable(): boolean {
  return false;
}
