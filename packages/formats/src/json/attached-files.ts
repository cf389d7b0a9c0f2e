/** The files that travel beside the message that is being converted; undefined if its transport carries none. */
let files: unknown[] | undefined;

/** Runs the conversion of a message whose `$file` tags are indexes into `list`. Writing appends, reading removes. */
export function withFiles<T>(list: unknown[], convert: () => T): T {
  const outer = files;
  files = list;
  try {
    return convert();
  } finally {
    files = outer;
  }
}

/** Returns the list that was given to the running {@link withFiles}, if any. */
export function attachedFiles(): unknown[] | undefined {
  return files;
}

/** Whether an object without a class tag is a file to send. React Native's `Blob` and `File` have no tag. */
export function isUntaggedFile(value: unknown): boolean {
  if (files === undefined) return false;
  const { Blob } = globalThis as { Blob?: new (...args: never[]) => object };
  return typeof Blob === "function" && value instanceof Blob;
}
