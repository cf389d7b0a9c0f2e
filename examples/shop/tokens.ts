// tokens.ts
import { createPublicKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { errors, jwtVerify } from "jose";

// With an identity provider, use createRemoteJWKSet(new URL(jwksUrl)).
const key = createPublicKey(readFileSync("secrets/issuer.pem"));
const expected = { issuer: "login", audience: "shop", algorithms: ["ES256"] };
const outages = ["ERR_JOSE_GENERIC", "ERR_JWKS_INVALID", "ERR_JWKS_TIMEOUT"];

export async function userOf(token: string) {
  try {
    const { payload } = await jwtVerify(token, key, expected);
    if (!payload.sub) return undefined;
    return {
      id: payload.sub,
      roles: Array.isArray(payload.roles) ? payload.roles : [],
      expiresAtMs: (payload.exp ?? Infinity) * 1000,
    };
  } catch (error) {
    if (error instanceof errors.JOSEError && !outages.includes(error.code))
      return undefined;
    throw error; // The provider's keys are unavailable. Log nobody out.
  }
}
