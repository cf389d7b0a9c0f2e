// Controls Debian's WebKitGTK by the W3C WebDriver protocol. Playwright only works with its own patched build.
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { installDebianPackages } from "../../../tooling/debian-packages.ts";
import { freePort } from "../../../tooling/free-port.ts";
import { root } from "../../../tooling/repository.ts";
import { Shell } from "../../../tooling/shell.ts";

/** Opens a page until the test ends. Returns a function that evaluates an expression there, and awaits its result. */
export async function openInWebKit(t: TestContext, url: string): Promise<(expression: string) => Promise<unknown>> {
  await installDebianPackages({ WebKitWebDriver: "webkit2gtk-driver", "xvfb-run": "xvfb", xauth: "xauth" });
  const port = await freePort();
  const driver = new Shell(t).start(`xvfb-run --auto-servernum WebKitWebDriver --port=${port}`, root);
  const origin = `http://127.0.0.1:${port}`;
  for (let tries = 0; (await fetch(`${origin}/status`).catch(() => undefined))?.ok !== true; tries++) {
    if (tries === 600) throw new Error(`WebKitWebDriver did not start: ${driver.output()}`);
    await sleep(200);
  }
  const post = async (path: string, body: object): Promise<unknown> => {
    const response = await fetch(origin + path, { method: "POST", body: JSON.stringify(body) });
    const { value } = (await response.json()) as { value: unknown };
    if (!response.ok) throw new Error(`WebDriver ${path}: ${JSON.stringify(value)}\n${driver.output()}`);
    return value;
  };
  const capabilities = { alwaysMatch: { timeouts: { script: 240_000 } } };
  const { sessionId } = (await post("/session", { capabilities })) as { sessionId: string };
  await post(`/session/${sessionId}/url`, { url });
  return (expression) => post(`/session/${sessionId}/execute/sync`, { script: `return ${expression}`, args: [] });
}
