import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { array, i32, implicit, message, optional, string, union } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { HandlerTable } from "../handler-table.ts";

const Account = message({ balanceCents: implicit(i32), contact: optional(union({ emailAddress: string })) });
const Accounts = service("test.Accounts", { listAll: unary(string, array(Account)), close: unary(string, string) });

/** The warnings from adding `handlers`. */
function warningsOf(t: TestContext, handlers: object): string[] {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  new HandlerTable().add(Accounts, handlers);
  mock.restore();
  return mock.calls.map((call) => String(call.arguments[0]));
}

const table = new HandlerTable();
table.add(Accounts, { listAll() {} }, { ignoreExtraFields: true });
const replyOf = (rows: readonly object[]): unknown =>
  table.entryOf(Accounts.methods.listAll)?.outputs?.response.prepare(rows);

test("ignoreExtraFields fails each reply with another spelling of an absent field, or a oneof member", () => {
  assert.throws(() => replyOf([{}, { balance_cents: 950, email_address: "secret", row_version: 3 }]), {
    message:
      "ignoreExtraFields would drop data that test.Accounts/listAll declares under another name. " +
      'Return "balance_cents" as "balanceCents", "email_address" as contact: { type: "emailAddress", value }',
  });
  class Model {
    get balance_cents(): never {
      return assert.fail("an undeclared getter was called");
    }
  }
  for (const row of [{ BALANCE_CENTS: 1 }, { balancecents: 1 }, { emailAddress: "a" }, new Model()]) {
    assert.throws(() => replyOf([row]), /would drop data/);
  }
});

test("ignoreExtraFields accepts rows of which no declared data is lost", () => {
  const rows = [
    { balance_cents: 950, balanceCents: 950 },
    { balance_cents: null, email_address: undefined, row_version: 3, unknown: 1 },
    { emailAddress: "a", contact: { type: "emailAddress", value: "a" } },
  ];
  assert.deepEqual(replyOf(rows), [{ balanceCents: 950 }, {}, { contact: { type: "emailAddress", value: "a" } }]);
});

test("a class whose handlers have another spelling gets one warning", (t) => {
  class Base {
    list_all(): void {}
  }
  class Handlers extends Base {
    readonly Close = (): void => {};
  }
  const warnings = warningsOf(t, new Handlers());
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /"test.Accounts".*Rename "Close" to "close", "list_all" to "listAll"$/);
});

test("a class with both spellings, private helpers or constants gets no warning", (t) => {
  class Handlers {
    readonly CLOSE = 1;
    listAll(): void {}
    ListAll(): void {}
    _close(): void {}
  }
  assert.deepEqual(warningsOf(t, new Handlers()), []);
});
