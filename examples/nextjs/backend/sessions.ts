import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import type { Implementation } from "pipit";
import type { Sessions } from "./contract";

const hash = (password: string, salt: Buffer) => promisify<string, Buffer, number, Buffer>(scrypt)(password, salt, 32);

async function createAccount(password: string) {
  const salt = randomBytes(16);
  return { salt, passwordHash: await hash(password, salt) };
}

// These two maps stand in for database tables.
const accounts = new Map([
  ["ada", await createAccount("meadow")],
  ["bob", await createAccount("meadow")],
]);
const usersByToken = new Map<string, string>();

export const sessions: Implementation<typeof Sessions> = {
  async create({ name, password }) {
    const account = accounts.get(name);
    if (!account || !timingSafeEqual(await hash(password, account.salt), account.passwordHash)) return null;
    const token = randomBytes(32).toString("base64url");
    usersByToken.set(token, name);
    setTimeout(() => usersByToken.delete(token), 24 * 60 * 60 * 1000).unref();
    return token;
  },
  getUser: (token) => usersByToken.get(token) ?? null,
  delete: (token) => usersByToken.delete(token),
};
