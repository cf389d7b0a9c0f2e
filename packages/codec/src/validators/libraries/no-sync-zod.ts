// `#sync-zod` under the `browser` or `pipit-json-only` import condition.

/** Zod's compiled validators are not worth the code that finds out where they are safe. */
export const isSyncZod = (_schema: object): boolean => false;

/** Leaves all objects in the mode of their schema. */
export function runObjectsSynchronously(_schema: object): void {}
