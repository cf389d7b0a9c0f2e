// The app that Metro bundles. `calls.mjs` calls the functions of `globalThis.app`, as a user would press buttons.
import "./node_modules/react-native/Libraries/Core/setUpGlobals";
import "./node_modules/react-native/Libraries/Core/polyfillPromise";
import "./node_modules/react-native/Libraries/Core/setUpXHR";
import "./node_modules/react-native/Libraries/Core/setUpNavigator";
import { createFetchClient } from "pipit/http/client";
import { Album } from "./contract.mjs";

const api = createFetchClient(Album, { url: globalThis.serverUrl, headers: () => ({ authorization: "Bearer ada" }) });

globalThis.app = {
  importRandomValues: () => require("react-native-get-random-values"),
  echo: (text) => api.echo({ text, at: new Date(5), views: 2n ** 64n }),
  whoAmI: () => api.whoAmI(undefined, { metadata: { tenant: "acme" } }),
  order: (idempotencyKey) => api.order(undefined, { idempotencyKey }),
  upload: async (caption, picked) => api.upload({ caption, photo: await toFile(picked) }),
  scan: async (picked) => collect(api.scan({ caption: "", photo: await toFile(picked) })),
  count: (last) => collect(api.count(last)),
  hang(timeoutMs) {
    const controller = new AbortController();
    return { reply: api.hang(undefined, { timeoutMs, signal: controller.signal }), cancel: () => controller.abort() };
  },
};

async function toFile({ uri, name, type }) {
  return new File([await (await fetch(uri)).blob()], name, { type });
}

async function collect(stream) {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}
