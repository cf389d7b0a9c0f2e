/**
 * The word after "function" or "method", as in `Unknown function pay` (Python, Go, Node), `Invalid method name: 'pay'`
 * (Java, C++), `Function pay not implemented.` (PHP) and `No function Bank:pay here` (Pipit).
 */
const named = /\b(?:function|method)(?: name)?\b[:= ]{1,3}(["'`]?)(\w+(?:[.:/]\w+)*)/gi;

/** Words that continue a sentence such as "Method not found", where they are not in quotes. */
const prose = /^(?:not|is|was|does|has|name|unknown|unimplemented|found|called|here|in|on|for|of|with)$/i;

/** The function name is near the start of the message. The rest may be a long stack trace. */
const maxScannedChars = 1024;

/**
 * Whether the message of an UNKNOWN_METHOD exception names a function other than the one that was called. A handler
 * has then run, and passed on the exception of a nested call.
 *
 * @param calledAs the name in the request: `pay`, or `Bank:pay` for a multiplexed service
 */
export function namesAnotherFunction(message: string, calledAs: string): boolean {
  const own = calledAs.slice(calledAs.indexOf(":") + 1);
  for (const [, quote, name = ""] of message.slice(0, maxScannedChars).matchAll(named)) {
    const isOwn = name === calledAs || name === own || name.endsWith(`.${own}`);
    if (!isOwn && (quote !== "" || !prose.test(name))) return true;
  }
  return false;
}
