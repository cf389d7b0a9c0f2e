// login.ts
import { createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import { SignJWT } from "jose";

const [sub, ...roles] = process.argv.slice(2);
const token = await new SignJWT({ sub, roles, iss: "login", aud: "shop" })
  .setProtectedHeader({ alg: "ES256" })
  .setExpirationTime("1d")
  .sign(createPrivateKey(readFileSync("secrets/issuer.key")));
console.log(token);
