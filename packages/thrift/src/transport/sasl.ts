// The client's side of a SASL PLAIN login (RFC 4616) in Thrift's SASL transport. Each negotiation message is a status
// byte, a 32-bit length and a payload. Ordinary frames follow the login.
import { RpcError, type StreamPeer } from "@pipit/core";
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

const optionNames: OptionNames<SaslOptions> = { username: 1, password: 1, allowPlaintext: 1 };

const Status = { start: 1, ok: 2, bad: 3, error: 4, complete: 5 } as const;
const headerBytes = 5;
/** The longest payload of an answer that is read. A server's reason for a refusal is one line. */
const maxAnswerBytes = 16 * 1024;

/** Checks the option `sasl`, and returns a function that starts a login. Errors never show the values. */
export function saslLogins(options: SaslOptions): () => SaslLogin {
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
  return () => new SaslLogin(request, allowPlaintext === true);
}

/** One connection's login. */
export class SaslLogin {
  readonly #request: Uint8Array;
  readonly #allowsPlaintext: boolean;
  #answer: Buffer = Buffer.alloc(0);

  constructor(request: Uint8Array, allowsPlaintext: boolean) {
    this.#request = request;
    this.#allowsPlaintext = allowsPlaintext;
  }

  /** Returns the bytes to send to the peer, or an error if the password must not be sent there. */
  requestFor({ secure, local }: StreamPeer): Uint8Array | RpcError {
    if (secure || local || this.#allowsPlaintext) return new Uint8Array(this.#request);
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
    if (!isRefusal) return answer.length === end || failure("unavailable", "The server sent data before any call");
    const reason = JSON.stringify(answer.toString("utf8", headerBytes, end).slice(0, 200));
    return failure("unauthenticated", `The server refused the SASL login: ${reason}`);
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
