/**
 * Reads strings in hot loops. V8 has many kinds of string: literal, concatenated, sliced, with one or two bytes per
 * character. Once an expression has seen five kinds, it looks `text.length` or `text.charCodeAt` up each time, which
 * makes a loop five times as slow. So does any class that extends `String`.
 */

/** `text.charCodeAt(index)`, without a lookup on `text`. */
export function unitAt(text: string, index: number): number {
  return String.prototype.charCodeAt.call(text, index);
}

/** `text.length`, without a lookup on `text`: V8 knows that a template yields a string. */
export function unitCount(text: string): number {
  // oxlint-disable-next-line typescript/no-unnecessary-template-expression
  return `${text}`.length;
}
