import assert from "node:assert/strict";
import { forward, RpcError, service } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";

const Plain = service(Probe.name, { plain: Probe.methods.plain });

holdsEverywhere((it) => {
  for (const code of ["permission_denied", "unauthenticated"] as const) {
    it(`a caller gets the backend's ${code}, but not that of the gateway's own credentials`, async (world) => {
      const deny = (): Promise<never> => Promise.reject(new RpcError(code, "Denied"));
      const backend = await world.listen(world.server().handle(Plain, { plain: deny }));
      const codes: string[] = [];
      for (const options of [{}, { credentials: { metadata: deny } }]) {
        const gateway = world.server().handle(Plain, forward(world.client(backend, options), Plain));
        const { plain } = world.client(await world.listen(gateway)).service(Plain);
        codes.push((await world.run(failure(plain({ text: "" })))).code);
      }
      assert.deepEqual(codes, [code, "unavailable"]);
    });
  }
});
