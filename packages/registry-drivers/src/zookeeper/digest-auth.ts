import type { Credentials } from "../remote/secrets.ts";
import type { Clock } from "@pipit/registry";
import { operations, unless, type ZooKeeperConnection, zooKeeperCodes } from "./connection.ts";
import { readStat } from "./jute.ts";

/** Options of {@link DigestAuth}. */
export interface DigestAuthOptions extends Credentials {
  readonly previousPasswords: readonly string[] | undefined;
  /** The znodes below which ACLs are updated. */
  readonly roots: readonly string[];
  readonly clock: Clock;
}

/**
 * Digest authentication with password rotation.
 *
 * ZooKeeper has no accounts: an ACL holds a hash of user and password, so a new password is a new identity. During a
 * rotation the client therefore authenticates with both passwords, and gives both the user's permissions.
 */
export class DigestAuth {
  readonly #options: DigestAuthOptions;
  #password: string | undefined;
  /** The password that the `password` function returned before its latest change. */
  #replaced: string | undefined;
  #areAclsCurrent: boolean;

  constructor(options: DigestAuthOptions) {
    this.#options = options;
    this.#areAclsCurrent = options.previousPasswords === undefined;
  }

  /** Returns `user:password` for each identity of a new connection. */
  async digests(): Promise<string[]> {
    const { user, previousPasswords = [] } = this.#options;
    const password = await this.#options.password();
    if (this.#password !== undefined && this.#password !== password) {
      this.#replaced = this.#password;
      this.#areAclsCurrent = false;
    }
    this.#password = password;
    return Array.from(new Set([password, this.#replaced ?? password, ...previousPasswords]), (one) => `${user}:${one}`);
  }

  /** Updates the ACLs if the passwords have changed, and closes the connection when the password changes again. */
  async attach(connection: ZooKeeperConnection): Promise<void> {
    const { roots, password, clock } = this.#options;
    if (!this.#areAclsCurrent) {
      await Promise.all(roots.map((root) => this.#updateAcls(connection, root))).catch((error: Error) => {
        connection.end(error);
        throw error;
      });
      this.#areAclsCurrent = true;
    }
    const check = async (): Promise<void> => {
      if (connection.isClosed) return;
      // An identity cannot be removed from a connection, and watchers must read again what was denied.
      if ((await password()) !== this.#password) {
        connection.end(new Error("Reconnecting with a new password"));
        return;
      }
      clock.after(connection.session.timeoutMs / 3, () => {
        void check();
      });
    };
    await check();
  }

  /** Grants the user's permissions on a znode and its descendants to exactly the identities of the connection. */
  async #updateAcls(connection: ZooKeeperConnection, path: string): Promise<void> {
    const request = (operation: number, write: Parameters<ZooKeeperConnection["request"]>[2]) =>
      unless([zooKeeperCodes.noNode, zooKeeperCodes.noAuth], connection.request(operation, path, write));
    const reader = await request(operations.getAcl, (to) => to.text(path));
    if (reader === undefined) return;
    const others: { permissions: number; scheme: string; id: string }[] = [];
    let own = 0;
    for (let left = reader.int(); left > 0; left -= 1) {
      const entry = { permissions: reader.int(), scheme: reader.text(), id: reader.text() };
      if (entry.scheme === "digest" && entry.id.startsWith(`${this.#options.user}:`)) own |= entry.permissions;
      else others.push(entry);
    }
    const { owner } = readStat(reader);
    // Each process updates its own ephemeral znodes.
    if (own !== 0 && (owner === 0n || owner === connection.session.id)) {
      await request(operations.setAcl, (to) => {
        to.text(path).int(others.length + 1);
        for (const { permissions, scheme, id } of others) to.int(permissions).text(scheme).text(id);
        // The server expands the scheme `auth` to the connection's identities. -1 matches any ACL version.
        to.int(own).text("auth").text("").int(-1);
      });
    }
    if (owner === 0n) {
      const names = (await request(operations.getChildren, (to) => to.text(path).bool(false)))?.texts() ?? [];
      await Promise.all(names.map((name) => this.#updateAcls(connection, `${path}/${name}`)));
    } else if (owner === connection.session.id) {
      // A new ACL triggers no watch, so rewrite the data for the watchers that were denied.
      const data = (await request(operations.getData, (to) => to.text(path).bool(false)))?.bytes();
      if (data !== undefined) await request(operations.setData, (to) => to.text(path).bytes(data).int(-1));
    }
  }
}
