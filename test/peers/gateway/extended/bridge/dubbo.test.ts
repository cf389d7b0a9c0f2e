// The fetch client calls Apache Dubbo's provider in Java, through `forward`.
import { host } from "../../../../../packages/dubbo/peers/own-network.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { service } from "pipit";
import { dubbo } from "pipit/dubbo";
import { freePort } from "../../../../../tooling/free-port.ts";
import { replaced } from "../../../../../tooling/manual.ts";
import { JavaPeer } from "../../../../../packages/dubbo/peers/java-peer.ts";
import { failureOf, startBridge } from "./bridge.ts";
import { generateEdited } from "./contracts.ts";
import { dubboProviders } from "./dubbo-providers.ts";

const { UserService } = await generateEdited(
  "packages/dubbo/peers/java/org/acme/UserService.java",
  (source) => {
    const withMethod = replaced(source, "void touch();", "void touch(); String rename(String name);");
    return replaced(withMethod, "sleep(int milliseconds)", "sleep(String duration)");
  },
  ["org.acme.UserService"],
);
const Undeployed = service("org.acme.Undeployed", { touch: UserService.methods.touch });

/** What the providers say about a call that does not match their interfaces. The text and the code differ between them. */
const mismatch = /[Nn]ot found|unimplemented method:|Fail to decode|DecodeException|methodDescriptors|Server error/;

for (const { version, scheme, protocol } of dubboProviders) {
  test(`a page calls Dubbo ${version} over ${scheme}://`, { timeout: 300_000 }, async (t) => {
    const java = new JavaPeer({ version });
    t.after(() => java.stop());
    const port = await freePort();
    await java.ask(`provide ${scheme} ${port}`);
    const options = { target: `${host}:${port}`, transport: dubbo({ protocol }) };
    const bridge = await startBridge(t, [UserService, Undeployed], options);
    const [users, undeployed] = bridge.pages;

    await t.test("Java's values arrive, and can be sent back", async () => {
      const user = await users.findUser([2n ** 60n, "eu"]);
      assert.deepEqual(
        [user.id, user.name, user.status, user.balance, user.born, user.photo],
        [2n ** 60n, "Ann of eu", "ACTIVE", { value: "12.30" }, new Date(86_400_001), Uint8Array.of(1, 2, 3)],
      );
      assert.deepEqual(await users.echo([user]), [user]);
      bridge.assertNoTraces();
    });

    await t.test("a declared exception arrives with its fields, without its stack trace", async () => {
      const { error, data } = await failureOf(users.findUser([-7, "eu"]));
      assert.equal(error, "userNotFound");
      assert.equal((data as { id: bigint }).id, -7n);
      bridge.assertNoTraces();
    });

    await t.test("an undeclared exception is only logged", () =>
      bridge.assertHidden(() => users.findUser([0, "eu"]), /The database is down/, "unknown"),
    );

    await t.test("the text about a missing method is only logged", () =>
      bridge.assertHidden(() => users.rename("Bo"), mismatch),
    );

    await t.test("the text about a changed parameter is only logged", () =>
      bridge.assertHidden(() => users.sleep("1s"), mismatch),
    );

    await t.test("the text about a missing service is only logged", () =>
      bridge.assertHidden(() => undeployed.touch(), mismatch),
    );

    await t.test("the address of a provider that is down is only logged", async () => {
      await java.terminate();
      await bridge.assertHidden(() => users.statuses(), new RegExp(`${host}:${port}`), "unavailable");
    });
  });
}
