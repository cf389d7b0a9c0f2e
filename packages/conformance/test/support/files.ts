import { createHash } from "node:crypto";
import { isThirdParty, native, type Route, routes, throughGateway } from "../same-result/routes.ts";
import type { Untyped } from "./random-schemas.ts";

export const everyByte = (size: number): Uint8Array<ArrayBuffer> => new Uint8Array(size).map((_, i) => i);
export const jpeg = (size: number, name = "cat.jpg"): File => new File([everyByte(size)], name, { type: "image/jpeg" });

/** Replaces each file in a value with its name, its type and the hash of its bytes. */
export async function comparable(value: Untyped): Promise<unknown> {
  if (value instanceof Blob) {
    const hash = createHash("sha256").update(new Uint8Array(await value.arrayBuffer()));
    return [(value as Partial<File>).name ?? "", value.type, hash.digest("hex")];
  }
  if (value instanceof Date) return value.toJSON();
  if (typeof value !== "object") return value;
  const members = Object.entries(value).map(async ([key, member]) => [key, await comparable(member)] as const);
  return Object.fromEntries(await Promise.all(members));
}

const carriers = [native, ...routes].filter(
  (route) => !isThirdParty(route) && route.encoding !== "thrift" && route.encoding !== "hessian",
);
const gateways = [
  throughGateway("fetch", "native"),
  throughGateway("fetch", "gRPC"),
  throughGateway("WebSocket", "http()"),
  throughGateway("gRPC", "fetch"),
  throughGateway("Connect", "ProtoJSON"),
];

/** The routes of Pipit's clients that carry files, directly and through a gateway. */
export const fileRoutes: readonly Route[] = [...carriers, ...gateways];
