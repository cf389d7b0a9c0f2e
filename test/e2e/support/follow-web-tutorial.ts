import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { noBrowser, openPage } from "@pipit/nodes/browser";
import { freePort } from "../../../tooling/free-port.ts";
import { root } from "../../../tooling/repository.ts";
import { Shell } from "../../../tooling/shell.ts";
import { namedFilesOf, outputsOf, stepsOf, withoutVariableParts } from "../../../tooling/tutorial.ts";
import { folderWithShop, scriptOf } from "./consumer.ts";

/** Follows docs/web-tutorial.md with a tarball of Pipit: saves its files, runs its commands, and uses its page. */
export async function followWebTutorial(t: TestContext, tarball: string, screenshots?: string): Promise<void> {
  const port = String(await freePort());
  const text = readFileSync(join(root, "docs/web-tutorial.md"), "utf8").replaceAll("3000", port);
  const [makeFolder = "", ...commands] = stepsOf(text).flatMap((step) => (step.kind === "command" ? [step.line] : []));
  const [shell, parent] = [new Shell(t), folderWithShop(tarball)];
  await shell.run(makeFolder, parent);
  const folder = join(parent, "guestbook");
  for (const [name, code] of namedFilesOf(text)) writeFileSync(join(folder, name), code);

  const startServer = "node server.ts";
  const at = commands.indexOf(startServer);
  await shell.run(scriptOf(commands.slice(0, at).join("\n")), folder);
  const server = shell.start(startServer, folder);
  await server.prints("Listening");
  const [template = "", call = "", curl = "", ...build] = commands.slice(at + 1);
  const [shownTemplate, shownReply, serverLog, pageLog] = outputsOf(text).map(withoutVariableParts);
  assert.equal(await shell.run(template, folder), shownTemplate);
  assert.equal(withoutVariableParts(await shell.run(call, folder)), shownReply);
  assert.match(await shell.run(curl, folder), /Write something first/);
  await server.prints(/invalid_argument.*\n/);
  assert.equal(withoutVariableParts(server.output()), serverLog);
  await shell.run(build.join(" && "), folder);
  // The installed command finds the project's own Zod, which `zod/mini` needs to be described.
  await shell.run("npx pipit export contract.ts api.json && npx pipit export contract.ts guestbook.proto", folder);
  assert.match(readFileSync(join(folder, "api.json"), "utf8"), /"maxLength": 200/);
  assert.match(readFileSync(join(folder, "guestbook.proto"), "utf8"), /google\.protobuf\.Timestamp at = /);
  await shell.run("npx pipit check contract.ts api.json && npx pipit check contract.ts guestbook.proto", folder);

  if (noBrowser !== false) return t.skip(noBrowser);
  const open = (): ReturnType<typeof openPage> =>
    openPage(t, `http://127.0.0.1:${port}`, { ready: "text=from the terminal" });
  const [{ page }, other] = [await open(), await open()];
  let logged = "";
  page.on("console", (message) => {
    if (message.type() === "log") logged += `${message.text()}\n`;
  });
  await page.getByRole("button").click();
  await page.getByText("Write something first").waitFor();
  await page.getByLabel("Message").fill("<b>Hi</b>");
  const isSigned = page.waitForEvent("console", (message) => / ok /.test(message.text()));
  await page.getByRole("button").click();
  await isSigned;
  assert.equal(withoutVariableParts(logged), pageLog);
  await page.getByText("Write something first").waitFor({ state: "hidden" });
  for (const each of [page, other.page]) await each.getByText("<b>Hi</b>").waitFor();
  assert.deepEqual(other.complaints, []);
  await page.getByLabel("Message").fill("x".repeat(201));
  await page.getByRole("button").click();
  await page.getByText("Too big: expected string to have <=200 characters").waitFor();
  if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, "web-tutorial.png") });

  await server.kill();
  await shell.start(startServer, folder).prints("Listening");
  for (const each of [page, other.page]) await each.getByText("from the terminal").waitFor({ state: "hidden" });
}
