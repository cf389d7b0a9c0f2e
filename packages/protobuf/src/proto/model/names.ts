/** The JSON name of a field, as protoc derives it: `userName` for `user_name`, and `X` for `_x`. */
export function camelCase(name: string): string {
  return name.replaceAll(/_+([^_])?/g, (_, next: string | undefined) => next?.toUpperCase() ?? "");
}
