import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { grpc } from "@pipit/grpc";
import { parseProto } from "@pipit/protobuf";
import { createClient, createServer, RpcError, service, string, struct, tcp, unary } from "pipit";
import { generatedSuite } from "./generated-suite.ts";
import { type DubboVersion, JavaPeer } from "./java-peer.ts";
import { attachments, handlers, overloads, user, Users } from "./user-service.ts";

const timeout = 60_000;

/** For gRPC, which shares the port. */
const Pinger = service("acme.Pinger", { ping: unary(struct({}), struct({})) });
const proto = parseProto(`
  syntax = "proto3";
  package acme;
  service Pinger { rpc Ping (Empty) returns (Empty); }
  message Empty {}
`);

/** Java calls Pipit, and Pipit calls Java, by address. Both have the same service, and must give the same answers. */
export function protocolSuite(protocol: "dubbo" | "triple", port: number, version: DubboVersion = "3.3"): void {
  const java = new JavaPeer({ version });
  after(() => java.stop());
  const name = protocol === "triple" ? "tri" : protocol;

  test(`a consumer in Java calls all methods of a Pipit server over ${protocol}`, { timeout }, async (t) => {
    const server = createServer({ onError: () => undefined })
      .handle(Users, handlers)
      .handle(Pinger, { ping: () => ({}) });
    t.after(() => server.close());
    const transport = [tcp(), grpc({ proto }), dubbo({ protocol, overloads, attachments })];
    const { port: ours } = await server.listen({ transport });
    const answers = await java.ask(`call ${name}://${host}:${ours}`);
    const ann = "ACTIVE 12.30 86400001 00112233-4455-6677-8899-aabbccddeeff 3 [1.5, 2.0]";
    assert.deepEqual(
      // What Java says of errors is longer.
      answers.map((line) =>
        line
          .replace(/(?<=: RpcException ).*(The handler failed).*/, "$1")
          .replace(/(?<=: RpcException ).*(remote method timeout|DEADLINE_EXCEEDED).*/, "timeout"),
      ),
      [
        `findUser: 7 Ann of eu ${ann} [] {eu=3}`,
        "declared: UserNotFoundException -1 No user -1",
        "undeclared: RpcException The handler failed",
        `echo: ACTIVE [1 Bo ${ann} [2 Cy ${ann} [] {eu=3}] {eu=3}, 2 Cy ${ann} [] {eu=3}]`,
        "statuses: [ACTIVE, GONE]",
        "touch: touched",
        "log: one-way",
        "overloads: the number 7, the text seven",
        // With an address instead of a registry, Dubbo 2 has no attachments of replies.
        `attachment: acme ${version === "2.7" ? null : "pipit"}`,
        "timeout: RpcException timeout",
        "$echo: here",
      ],
    );
  });

  test(`a Pipit client calls all methods of a provider in Java over ${protocol}`, { timeout }, async () => {
    await java.ask(`provide ${name} ${port}`);
    const client = createClient({ target: `${host}:${port}`, transport: dubbo({ protocol, overloads, attachments }) });
    const users = client.service(Users);
    assert.deepEqual(await users.findUser([7, "eu"]), user(7, "Ann of eu"));
    const friends = [user(1, "Bo"), user(2, "Cy")];
    friends[0]?.friends.push({ ...user(2, "Cy"), friends: [] });
    assert.deepEqual(await users.echo([friends]), friends);
    assert.deepEqual(await users.statuses({}), new Set(["ACTIVE", "GONE"]));
    assert.deepEqual(await users.touch({}), {});
    assert.equal(await users.describeNumber(7), "the number 7");
    assert.equal(await users.describeText("seven"), "the text seven");
    await users.log("one-way");
    while ((await users.attachment("logged")) !== "one-way");
    let served: string | undefined;
    const options = {
      metadata: { tenantid: "acme" },
      onEnd: (end: { trailers?: { text(name: string): string | undefined } | undefined }) =>
        void (served = end.trailers?.text("served-by")),
    };
    assert.equal(await users.attachment("tenantId", options), "acme");
    assert.equal(served, "java");

    const failure = async (call: Promise<unknown>): Promise<RpcError> => {
      const error = await call.then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      assert.ok(error instanceof RpcError);
      return error;
    };
    const declared = await failure(users.findUser([-1, "eu"]));
    assert.deepEqual([declared.error, declared.data], ["notFound", { id: -1 }]);
    assert.match(declared.message, /No user -1/);
    const other = await failure(users.findUser([0, "eu"]));
    assert.match(other.message, /java.lang.IllegalStateException: The database is down/);
    assert.equal((await failure(users.sleep(2_000, { timeoutMs: 300 }))).code, "deadline_exceeded");

    // Java does not choose an overload for a generic call without parameter types.
    await using generic = createClient({ target: `${host}:${port}`, transport: dubbo({ protocol }) });
    const { describe } = generic.service(service(Users.name, { describe: unary(string, string) }));
    assert.match((await failure(describe("seven"))).message, /Not unique method/);
    await client.close();
  });

  generatedSuite(java, protocol, port, version);
}
