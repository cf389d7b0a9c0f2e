/** Describes a value for an error message: `50051`, `string "50051"`, `function`. */
export function describeValue(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "string") return `string ${JSON.stringify(value.slice(0, 80))}`;
  return typeof value === "number" ? String(value) : typeof value;
}
