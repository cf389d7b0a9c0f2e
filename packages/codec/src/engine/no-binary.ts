// `#binary` under the `pipit-json-only` import condition. Codecs still describe their types, which is all JSON needs.

function unavailable(): never {
  throw new TypeError("The pipit-json-only condition omits the binary codec (encode, decode, is and validate)");
}

/** Every codec creates an instance, so only `encode` throws. */
export class Slabs {
  readonly encode: () => never = unavailable;
}

export {
  unavailable as beginHeavyValues,
  unavailable as checkHeavyValues,
  unavailable as CompileCounter,
  unavailable as endHeavyValues,
  unavailable as hadTooManyHeavyValues,
  unavailable as heavyValuesSoFar,
  unavailable as fieldOf,
  unavailable as interpretDecode,
  unavailable as interpretEncode,
  unavailable as membersNode,
  unavailable as objectMaker,
  unavailable as planOf,
  unavailable as Writer,
};
