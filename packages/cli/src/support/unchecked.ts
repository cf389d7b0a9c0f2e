/** A Standard Schema that accepts any value, for messages whose schema is unknown. */
export const unchecked = {
  "~standard": { version: 1, vendor: "pipit", validate: (value: unknown): { value: unknown } => ({ value }) },
} as const;
