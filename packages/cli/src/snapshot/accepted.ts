/*
 * The names under which a snapshot accepts findings. A method's name covers all of its findings. A risk, which is a
 * finding that a value may be lost, also has a name of its own, so that accepting a false alarm leaves the rest of
 * the method checked.
 */
import type { Finding } from "./finding.ts";

/** Returns the names that together accept a risk, such as `strict:shop.Shop/find.request.price`. */
export function strictNamesOf({ path, lost }: Finding): string[] {
  return (lost?.map((member) => `${path}.${member}`) ?? [path]).map(strictName);
}

/** Whether `name` has the form of a name for a risk of `method`. */
export function isStrictNameIn(method: string, name: string): boolean {
  return `${name}.`.startsWith(`${strictName(method)}.`);
}

/** Leaves out the characters that a shell would need quotes for. */
function strictName(path: string): string {
  return `strict:${path.match(/[\p{L}\p{N}_/-]+/gu)?.join(".")}`;
}
