/**
 * Finds the function name in an UNKNOWN_METHOD message: `Unknown function pay` (Python, Go, Node), `Invalid method
 * name: 'pay'` (Java, C++), `Function pay not implemented.` (PHP) and `No function Bank:pay here` (Pipit).
 */
const named = /\b(?:function|method)(?: name)?\b[:= ]{1,3}(["'`]?)(\w+(?:[.:/]\w+)*)/gi;

/** Matches ordinary words that follow "method" in an error, as in "Method not found". Unquoted, they are not names. */
const prose = /^(?:not|is|was|does|has|name|unknown|unimplemented|found|called|here|in|on|for|of|with)$/i;

/** How much of an error message is searched for a function name, which comes early. The rest may be a stack trace. */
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
