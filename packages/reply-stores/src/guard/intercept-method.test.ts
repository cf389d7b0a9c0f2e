import assert from "node:assert/strict";
import { test } from "node:test";
import { interceptMethod } from "./intercept-method.ts";

class Greeter {
  readonly name = "Ada";

  greet(greeting: string): string {
    return `${greeting}, ${this.name}`;
  }
}

const shout = (_args: readonly unknown[], proceed: () => unknown): string => String(proceed()).toUpperCase();
const methodOf = (target: object) => Reflect.get(target, "greet") as Greeter["greet"];

test("an interceptor gets the arguments, and reaches the method with its object", () => {
  const greeter = new Greeter();
  const { original } = interceptMethod(greeter, "greet", (args, proceed) => [args, proceed()]);
  assert.deepEqual(greeter.greet("Hello"), [["Hello"], "Hello, Ada"]);
  assert.equal(original("Hi"), "Hi, Ada");
});

test("restore leaves an inherited method inherited, and puts an own method back", () => {
  const greeter = new Greeter();
  interceptMethod(greeter, "greet", shout).restore();
  assert.equal(Object.hasOwn(greeter, "greet"), false);

  const greet = (): string => "Hello";
  const plain = { greet };
  interceptMethod(plain, "greet", shout).restore();
  assert.equal(plain.greet, greet);
});

test("a wrapper that was added later stays after restore, and reaches the original method", () => {
  const greeter = new Greeter();
  const interception = interceptMethod(greeter, "greet", shout);
  const intercepted = methodOf(greeter);
  greeter.greet = (greeting) => `${intercepted(greeting)}!`;
  assert.equal(greeter.greet("Hello"), "HELLO, ADA!");
  interception.restore();
  assert.equal(greeter.greet("Hello"), "Hello, Ada!");
});

test("ended interceptors that a wrapper puts back do not pile up", () => {
  const greeter = new Greeter();
  const first = interceptMethod(greeter, "greet", shout);
  const ended = methodOf(greeter);
  first.restore();
  greeter.greet = ended;
  interceptMethod(greeter, "greet", shout).restore();
  assert.equal(methodOf(greeter), methodOf(Greeter.prototype));
});
