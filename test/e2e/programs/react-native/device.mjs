// Simulates the native side of React Native on iOS: the modules behind its `fetch`, `Blob` and `FileReader`.
import { randomBytes, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";

/** Runs the bundle in a new realm, which has none of Node's globals but those below. Returns its `globalThis.app`. */
export function launchApp(serverUrl) {
  const blobs = new BlobStore();
  const emit = (event, ...args) => realm["__rctDeviceEventEmitter"].emit(event, args);
  const realm = {
    serverUrl,
    setTimeout,
    clearTimeout,
    setInterval,
    clearInterval,
    setImmediate,
    queueMicrotask,
    performance: { now: () => performance.now() },
    atob,
    btoa,
    TextEncoder,
    TextDecoder,
    nativeModuleProxy: {
      Networking: networking(blobs, emit),
      BlobModule: {
        getConstants: () => ({}),
        addNetworkingHandler() {},
        createFromParts(parts, blobId) {
          const chunks = parts.map(({ type, data }) => (type === "blob" ? blobs.read(data) : Buffer.from(data)));
          blobs.add(Buffer.concat(chunks), blobId);
        },
      },
      FileReaderModule: {
        readAsText: async (blob) => blobs.read(blob).toString(),
        readAsDataURL: async (blob) => `data:;base64,${blobs.read(blob).toString("base64")}`,
      },
      RNGetRandomValues: { getRandomBase64: (length) => randomBytes(length).toString("base64") },
    },
  };
  runInNewContext(readFileSync("bundle.js", "utf8"), realm, "bundle.js");
  return realm.app;
}

/** The bytes of a `Blob` stay on the native side. JavaScript has only a handle. */
class BlobStore {
  #bytes = new Map();

  add(bytes, blobId = randomUUID()) {
    this.#bytes.set(blobId, bytes);
    return { blobId, offset: 0, size: bytes.length };
  }

  read({ blobId, offset, size }) {
    return this.#bytes.get(blobId).subarray(offset, offset + size);
  }
}

function networking(blobs, emit) {
  const controllers = new Map();
  return {
    abortRequest: (id) => controllers.get(id).abort(),
    async sendRequest({ method, url, headers, data }, onCreated) {
      const id = controllers.size + 1;
      const controller = new AbortController();
      controllers.set(id, controller);
      onCreated(id);
      const body = data.blob ? blobs.read(data.blob) : data.base64 && Buffer.from(data.base64, "base64");
      try {
        const response = await fetch(url, { method, headers, body, signal: controller.signal });
        emit("didReceiveNetworkResponse", id, response.status, Object.fromEntries(response.headers), response.url);
        emit("didReceiveNetworkData", id, blobs.add(Buffer.from(await response.arrayBuffer())));
        emit("didCompleteNetworkResponse", id, null, false);
      } catch (error) {
        emit("didCompleteNetworkResponse", id, error.message, false);
      }
    },
  };
}
