import { optional, type Service, service, string, struct, unary } from "pipit";

/** How many methods share one type. */
export const methodCount = 150;

/** Two versions of a contract whose methods all take and return one type, which has one more field in the newer. */
export function crm(version: string): Service {
  const fields = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`customerField${i}`, optional(string)]));
  const customer = struct(version === "newer" ? { ...fields, preferredName: optional(string) } : fields);
  const method = unary(customer, customer, { idempotency: "safe" });
  return service(
    "earlier.Crm",
    Object.fromEntries(Array.from({ length: methodCount }, (_, i) => [`method${i}`, method])),
  );
}
