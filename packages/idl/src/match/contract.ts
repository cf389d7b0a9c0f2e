/** A contract as `service(…)` of `pipit` returns it. This package needs no more of it, and so nothing of `pipit`. */
export interface Contract {
  /** Full name, such as `helloworld.Greeter`. */
  readonly name: string;
  readonly methods: Readonly<Record<string, ContractMethod>>;
}

/** A method of a {@link Contract}. */
export interface ContractMethod {
  readonly kind: "unary" | "server_stream" | "client_stream" | "bidi" | "oneway";
  readonly name: string;
  /** A codec, a Standard Schema, or `undefined` for any value. */
  readonly request: unknown;
  readonly response: unknown;
  readonly errors: object;
  readonly idempotency: "none" | "safe" | "idempotent" | "once";
}
