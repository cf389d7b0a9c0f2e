// `#debug` in browsers, whose bundles leave out the debug log.
import type { ClientDebugLog } from "./log.ts";

export const debug: ClientDebugLog | undefined = undefined;
