// A bare `npm test` takes a sample where a file repeats one behavior for many seeds or transports.
// Every other run takes all of them: `npm test -- --full` in CI, `npm test -- PATH`, and the long tests.

/** The environment variable with which scripts/test.ts asks for a sample. */
export const sampleVariable = "PIPIT_TEST_SAMPLE";

/** Whether this run takes only a sample. */
export const isSample: boolean = process.env[sampleVariable] === "1";

/** How many of `count` seeds or random runs to try: all, or a fifth in a sample. */
export function sampleSize(count: number): number {
  return isSample ? Math.ceil(count / 5) : count;
}

/** Which of `variants` to try: all, or one in a sample. Consecutive values of `turn` take the variants in turn. */
export function sampleOf<T>(variants: readonly T[], turn = 0): readonly T[] {
  return isSample ? variants.filter((_, index) => index === turn % variants.length) : variants;
}
