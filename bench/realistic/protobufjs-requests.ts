import { makeProfiles } from "./records.ts";

const kinds = { book: 1, tool: 2 };

/** Makes a `Small` of each profile, with oneofs and enums as protobufjs takes them. */
export function makeProtobufjsRequests(): object[] {
  return makeProfiles().map(({ name, score, weight, active, age, serial, contact, items }) => ({
    // One literal gives all profiles the same hidden class, as Pipit's have.
    profile: {
      name,
      score,
      weight,
      active,
      age,
      serial,
      nick: contact.type === "nick" ? contact.value : undefined,
      hidden: contact.type === "hidden" ? contact.value : undefined,
      items: items.map((item) => ({ name: item.name, kind: kinds[item.kind] })),
    },
  }));
}
