/** An invalid command line, or a request for something that the server does not offer. The exit code is 2. */
export class UsageError extends Error {}
