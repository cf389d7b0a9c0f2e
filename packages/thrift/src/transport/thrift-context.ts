import { Reader } from "@pipit/codec";
import type { Style } from "../protocol/recognise.ts";
import type { Formats } from "./formats.ts";
import type { StartLogin } from "./sasl.ts";

/** State that all connections of one Thrift transport share. */
export class ThriftContext {
  readonly formats: Formats;
  /** The protocol and framing of this transport's clients. Servers accept every combination. */
  readonly style: Style;
  /** Starts the SASL login of a client's connection. Undefined without SASL. */
  readonly startLogin: StartLogin | undefined;
  /** The byte reader that all connections reuse, which is safe because structs are decoded one at a time. */
  readonly reader: Reader = new Reader();

  constructor(formats: Formats, style: Style, startLogin?: StartLogin) {
    this.formats = formats;
    this.style = style;
    this.startLogin = startLogin;
  }
}
