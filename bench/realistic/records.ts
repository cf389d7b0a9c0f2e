/** The data of the calls. Programs for Node.js make it themselves, and the others read it from the files of data-files.ts. */
import { variedAscii, variedText, withOrigin } from "../support/varied-text.ts";

const labelNames = ["region", "tier", "owner", "channel", "app"];

/** Makes the 100 records that servers return. Their texts, numbers and label names differ. */
export function makeRecords() {
  return Array.from({ length: 100 }, (_, i) => ({
    id: withOrigin(i, `rec-${String(i * 7919).padStart(12, "0")}`),
    title: variedText(i, 8 + ((i * 13) % 37)),
    quantity: 1 + ((i * i) % 300),
    created: { seconds: 1_700_000_000 + i * 7919, nanos: (1 + ((i * 137) % 999)) * 1_000_000 },
    labels: Object.fromEntries(
      Array.from({ length: 1 + (i % 3) }, (_, j) => [
        labelNames[(i + j) % labelNames.length] as string,
        variedAscii(i + j, 4 + ((i + j) % 11)),
      ]),
    ),
  }));
}

/** Makes the 256 profiles that clients send, in the form of Pipit's generated contract. */
export function makeProfiles() {
  return Array.from({ length: 256 }, (_, i) => ({
    name: variedText(i, 5 + (i % 19)),
    score: (i + 1) / 7,
    weight: 50 + i / 4,
    active: i % 5 !== 0,
    age: 18 + (i % 70),
    serial: 123_456_789_012 + i * 7919,
    contact:
      i % 4 === 0
        ? ({ type: "hidden", value: true } as const)
        : ({ type: "nick", value: variedAscii(i, 4 + (i % 9)) } as const),
    items: Array.from({ length: 1 + (i % 3) }, (_, j) => ({
      name: variedText(3 * i + j, 6 + ((i + j) % 23)),
      kind: (i + j) % 2 === 0 ? ("book" as const) : ("tool" as const),
    })),
  }));
}
