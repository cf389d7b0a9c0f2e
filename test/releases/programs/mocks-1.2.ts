// Fully typed mocks of what 1.2 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import { optional, string, struct, versioned, type VersionedCodec } from "pipit";
import type { VersionedOptions } from "pipit/codec";
import type { AdminStatus } from "pipit/server/admin";

interface User {
  name: string;
}

const asJson: VersionedCodec<User> = {
  encode: (user) => Buffer.from(JSON.stringify(user)),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)) as User,
};
const UserV1 = struct({ name: string, email: optional(string) });
const options: VersionedOptions = { earlier: [UserV1, UserV1.schema] };
const codecs: readonly VersionedCodec<User>[] = [asJson, versioned(struct({ name: string }), options)];

export const status: AdminStatus = {
  id: "mock",
  state: "serving",
  inFlight: 1,
  unknownMethodsPerSecond: 1,
  services: [
    {
      name: "earlier.Mocked",
      state: "serving",
      callsPerSecond: 1,
      errorsPerSecond: 0,
      inFlight: 1,
      refusedPerSecond: 2,
      incompatibleMethod: "get",
    },
  ],
  clients: [],
};

console.log(JSON.stringify(codecs.map(({ encode, decode }) => decode(encode({ name: "Ada" })))));
