// The client's side of a SASL PLAIN login (RFC 4616) in Thrift's SASL transport. Each negotiation message is a status
// byte, a 32-bit length and a payload. Ordinary frames follow the login.
import { type Clock, RpcError, type StreamPeer } from "@pipit/core";
import { checkOptions, type OptionNames } from "@pipit/core/internal";

/** The credentials of a SASL PLAIN login. */
export interface SaslOptions {
  /** The name to log in with. */
  readonly username: string;
  /** The password. A server that checks none, like HiveServer2 by default, still needs some text. */
  readonly password: string;
  /** Whether to send the password to other machines without TLS. Default false. */
  readonly allowPlaintext?: boolean | undefined;
}

const optionNames: OptionNames<SaslOptions> = { username: 1, password: 1, allowPlaintext: "boolean" };

const Status = { start: 1, ok: 2, bad: 3, error: 4, complete: 5 } as const;
const headerBytes = 5;
/** The longest payload of an answer that is read. A server's reason for a refusal is one line. */
const maxAnswerBytes = 16 * 1024;

/**
 * How long the password is withheld from a server that has refused it, in milliseconds: first, and at most. Clients
 * reconnect by themselves, and directories such as LDAP lock an account after a few failed logins.
 */
const firstHoldMs = 15_000;
const maxHoldMs = 300_000;

/** A server's last refusal of the password. */
interface Refusal {
  readonly error: RpcError;
  readonly holdMs: number;
  readonly untilMs: number;
}

/** What all logins of one transport share. */
interface Account {
  readonly request: Uint8Array;
  readonly password: string;
  readonly allowsPlaintext: boolean;
  /** By server address. */
  readonly refusals: Map<string, Refusal>;
}

/** Starts the login of a connection to `address`. */
export type StartLogin = (address: string, clock: Clock) => SaslLogin;

/** Checks the option `sasl`. Errors never show the values. */
export function saslLogins(options: SaslOptions): StartLogin {
  const where = "thrift({ sasl })";
  if (typeof options !== "object") throw new TypeError(`${where}: expected an object with username and password`);
  checkOptions(where, options, optionNames);
  const { username, password, allowPlaintext } = options;
  for (const [name, value] of Object.entries({ username, password })) {
    if (typeof value !== "string" || value === "" || value.includes("\0")) {
      throw new TypeError(`${where}: ${name} must be a string that is not empty and has no NUL character`);
    }
  }
  const request = Buffer.concat([message(Status.start, "PLAIN"), message(Status.ok, `\0${username}\0${password}`)]);
  const account: Account = { request, password, allowsPlaintext: allowPlaintext === true, refusals: new Map() };
  return (address, clock) => new SaslLogin(account, address, clock);
}

/** One connection's login. */
export class SaslLogin {
  readonly #account: Account;
  readonly #address: string;
  readonly #clock: Clock;
  #answer: Buffer = Buffer.alloc(0);

  constructor(account: Account, address: string, clock: Clock) {
    this.#account = account;
    this.#address = address;
    this.#clock = clock;
  }

  /** Returns the bytes to send to the peer, or an error if the password must not be sent there. */
  requestFor({ secure, local }: StreamPeer): Uint8Array | RpcError {
    const { request, allowsPlaintext, refusals } = this.#account;
    const refusal = refusals.get(this.#address);
    if (refusal !== undefined && this.#clock.now() < refusal.untilMs) return refusal.error;
    if (secure || local || allowsPlaintext) return new Uint8Array(request);
    return failure("unauthenticated", "The SASL password is not sent over plaintext; use TLS or sasl.allowPlaintext");
  }

  /** Reads a part of the server's answer. Returns whether the login has succeeded yet, or why it has failed. */
  read(chunk: Uint8Array): boolean | RpcError {
    const answer = (this.#answer = Buffer.concat([this.#answer, chunk]));
    const [status] = answer;
    const length = answer.length < headerBytes ? 0 : answer.readUInt32BE(1);
    const isRefusal = status === Status.bad || status === Status.error;
    if ((!isRefusal && status !== Status.complete) || length > maxAnswerBytes) {
      return failure(
        "unavailable",
        "The server does not answer in SASL PLAIN; check the port, or remove the option sasl",
      );
    }
    const end = headerBytes + length;
    if (answer.length < end) return false;
    if (isRefusal) return this.#onRefusal(answer.toString("utf8", headerBytes, end));
    this.#account.refusals.delete(this.#address);
    return answer.length === end || failure("unavailable", "The server sent data before any call");
  }

  #onRefusal(reason: string): RpcError {
    const { refusals, password } = this.#account;
    const last = refusals.get(this.#address);
    const nowMs = this.#clock.now();
    // The reason may quote the login, and errors are logged.
    const text = `The server refused the SASL login: ${JSON.stringify(reason.replaceAll(password, "…").slice(0, 200))}`;
    const error = failure("unauthenticated", text);
    // Concurrent logins count as one.
    if (last !== undefined && nowMs < last.untilMs) return error;
    const holdMs = last === undefined ? firstHoldMs : Math.min(last.holdMs * 4, maxHoldMs);
    refusals.set(this.#address, { error, holdMs, untilMs: nowMs + holdMs });
    return error;
  }
}

function message(status: number, text: string): Buffer {
  const payload = Buffer.from(text);
  const header = Buffer.alloc(headerBytes, status);
  header.writeUInt32BE(payload.length, 1);
  return Buffer.concat([header, payload]);
}

function failure(code: "unauthenticated" | "unavailable", text: string): RpcError {
  return new RpcError(code, text, { handled: "no" });
}
