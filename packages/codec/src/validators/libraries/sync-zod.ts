// `#sync-zod` without the `browser` and `pipit-json-only` import conditions.
export { isSyncZod } from "./zod-is-sync.ts";
export { runObjectsSynchronously } from "./sync-objects.ts";
