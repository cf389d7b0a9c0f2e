// Tests reach a codec's compiled code by sending a few dozen messages. That must not depend on how many other types
// their process has compiled. This file is JavaScript, because the worker threads of a test load it too, and have no tsx.
import { isMainThread } from "node:worker_threads";

if (isMainThread) {
  // oxlint-disable-next-line no-restricted-imports -- an entry point would load the whole codec into every test process
  const { programs } = await import("../../packages/codec/src/support/compile-counter.ts");
  programs.count = Number.NEGATIVE_INFINITY;
}
