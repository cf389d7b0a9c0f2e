import { type Method, RpcError, type Service } from "pipit";

export type Role = "member" | "admin";
const requiredRoles = new Map<Method, Role | undefined>();

export function allow<S extends Service>(contract: S, table: Record<keyof S["methods"], Role>) {
  for (const [name, method] of Object.entries(contract.methods)) requiredRoles.set(method, table[name]);
}

export function checkRole(method: Method, roles: readonly Role[]) {
  const required = requiredRoles.get(method);
  if (required === undefined || !roles.includes(required)) throw new RpcError("permission_denied", "Not allowed");
}
