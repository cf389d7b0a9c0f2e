/** Names that contracts get in a `.thrift`. They stay as they are, as Thrift's generators leave them so, too. */

/** Words of Thrift that can be no name in some places. */
const keywords = new Set(
  `async binary bool byte const cpp_include cpp_type double enum exception extends false i8 i16 i32 i64 include list map namespace oneway optional
  required service set string struct throws true typedef union uuid void xsd_all xsd_attrs xsd_nillable xsd_optional`.split(
    /\s+/,
  ),
);

/** `user-id` is `user_id`, and `list` is `list_`, with which it still matches. @throws Error if nothing of it can be a name */
export function thriftName(name: string): string {
  const result = name.replaceAll(/\W+/g, "_");
  if (/[^\W_]/.test(result) && !/^\d/.test(result)) return keywords.has(result) ? `${result}_` : result;
  throw new Error(`${JSON.stringify(name)} can be no name in a .thrift, which has letters from A to Z, digits and _`);
}
