/** Bearer tokens of 600 bytes: random claims and their HMAC-SHA256, as in a JWT. go/client.go signs them in the same way. */
import { createHmac, createSecretKey, randomBytes, timingSafeEqual } from "node:crypto";

const key = createSecretKey(Buffer.from("benchmark"));
const [claimsBytes, signatureBytes] = [413, 32];
const sign = (claims: Buffer): Buffer => createHmac("sha256", key).update(claims).digest();

/** Returns the `authorization` header of a new user. */
export function newToken(): string {
  const claims = randomBytes(claimsBytes);
  return `Bearer ${Buffer.concat([claims, sign(claims)]).toString("base64url")}`;
}

/** Returns the user of an `authorization` header, or `undefined` if its signature is invalid. */
export function userOf(authorization = ""): { id: number } | undefined {
  const token = Buffer.from(authorization.slice("Bearer ".length), "base64url");
  if (token.length !== claimsBytes + signatureBytes) return undefined;
  const isValid = timingSafeEqual(sign(token.subarray(0, claimsBytes)), token.subarray(claimsBytes));
  return isValid ? { id: token.readUInt32LE() } : undefined;
}
