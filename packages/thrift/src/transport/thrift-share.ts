import { Reader } from "@pipit/codec";
import { SlabPool } from "@pipit/connection/unstable";
import type { Style } from "../protocol/recognise.ts";
import type { Formats } from "./formats.ts";

// Shared by all transports, since they count towards limits of the whole process.
const slabs = new SlabPool();

/** What all connections of one transport share. */
export class ThriftShare {
  readonly slabs: SlabPool = slabs;
  readonly formats: Formats;
  /** How clients of this transport speak. Servers take every style. */
  readonly style: Style;
  /** Set to each struct in turn: they are decoded one after the other. */
  readonly reader: Reader = new Reader();

  constructor(formats: Formats, style: Style) {
    this.formats = formats;
    this.style = style;
  }
}
