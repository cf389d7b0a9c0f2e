// `#node-event-loop` in a web page.

/** A page has none of Node's modules. */
export function nodeEventLoop(): undefined {
  return undefined;
}
