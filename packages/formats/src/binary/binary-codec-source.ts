import { Source } from "@pipit/codec/internal";

/**
 * What the generated code for one member costs V8's optimizer, relative to that of a scalar field. The items of a list,
 * and the values of a map, are included unless they are containers too.
 */
export const codeWeights: Readonly<Record<"field" | "list" | "map" | "unionCase", number>> = {
  field: 1,
  list: 2,
  map: 3,
  unionCase: 1 / 3,
};

/** The optimizer takes about 130 MiB for a function of this weight, and nearly 500 MiB for one with 127 maps. */
const maxFunctionWeight = 200;

/** The source of a Protobuf or Thrift codec, which has one function for each message type. */
export class BinaryCodecSource extends Source {
  /** Whether a function is too long to optimize, so that the codec must stay interpreted. */
  protected isTooLong = false;

  /** Records the size of a message type's function, from the {@link codeWeights} of each of its members. */
  weighFunction(weights: readonly number[]): void {
    const total = weights.reduce((sum, weight) => sum + weight, 0);
    this.isTooLong ||= total > maxFunctionWeight;
  }
}
