/** The name in JSON, as protoc makes it: `user_name` is `userName`, and `_x` is `X`. */
export function camelCase(name: string): string {
  return name.replaceAll(/_+([^_])?/g, (_, next: string | undefined) => next?.toUpperCase() ?? "");
}
