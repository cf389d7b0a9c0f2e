// Calls the handler of worker.mjs, or of its bundle. The argument is the module to import.
import assert from "node:assert/strict";

const { default: worker } = await import(process.argv[2]);
const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"text":"hi"}' };
const response = await worker.fetch(new Request("http://localhost/Echo/say", init));
assert.deepEqual(await response.json(), { text: "hi" });
