// Prints a contact in each of three versions, as `migrated` stores it. Reads those that it is given as a line, and
// answers with their values.
import { createInterface } from "node:readline";
import { array, type CodecError, migrated, optional, string, struct, versioned } from "pipit";

/** Records in hexadecimal, oldest version first. */
export type StoredContacts = readonly string[];

const V1 = versioned(struct({ name: string, tel: string }));
const V2 = versioned(struct({ name: string, phones: array(string) }));
const V3 = versioned(
  struct({
    name: struct({ given: string, family: string }),
    phones: array(string),
    language: optional(string, { default: "en" }),
  }),
);

const Second = migrated(V2, V1, ({ name, tel }) => ({ name, phones: [tel] }));
const Third = migrated(V3, Second, ({ name, phones }) => {
  const [given = "", family = ""] = name.split(" ");
  return { name: { given, family }, phones };
});
/** The first step of a rolling deployment: it writes the first version, and also reads the second. */
const First = migrated(V1, V2, ({ name, phones: [tel = ""] }) => ({ name, tel }));

const stored: StoredContacts = [
  First.encode({ name: "Åda Byron", tel: "1" }),
  Second.encode({ name: "Bob 🐦", phones: ["2", "3"] }),
  Third.encode({ name: { given: "Cy", family: "" }, phones: [], language: "de" }),
].map((bytes) => bytes.toString("hex"));
console.log(JSON.stringify(stored));

function valueOrCode(codec: { decode(bytes: Uint8Array): unknown }, hex: string): unknown {
  try {
    return codec.decode(Buffer.from(hex, "hex"));
  } catch (error) {
    return (error as CodecError).code;
  }
}

for await (const line of createInterface(process.stdin)) {
  const records = JSON.parse(line) as StoredContacts;
  const values = {
    upgraded: records.map((hex) => valueOrCode(Third, hex)),
    rolledBack: records.map((hex) => valueOrCode(First, hex)),
  };
  console.log(JSON.stringify(values));
}
