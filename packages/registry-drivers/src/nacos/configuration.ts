import type { NacosClient, NacosSession } from "./client.ts";
import { hasNacosCode, nacosCodes } from "./connection.ts";

/** The name of a document in Nacos's configuration service. */
export interface ConfigKey {
  readonly dataId: string;
  readonly group: string;
}

/** A document. An absent one has the empty string in both fields. */
export interface ConfigDocument {
  readonly content: string;
  readonly md5: string;
}

/** Nacos's configuration service, within one namespace. Dubbo stores its mappings, metadata and rules there. */
export class NacosConfiguration {
  readonly #client: NacosClient;
  readonly #tenant: string;

  constructor(client: NacosClient, namespace: string) {
    this.#client = client;
    // Unlike the naming service, the configuration service of Nacos 2 has no name for the default namespace.
    this.#tenant = namespace === "public" ? "" : namespace;
  }

  async read(key: ConfigKey): Promise<ConfigDocument> {
    return this.#read(await this.#client.session(), key);
  }

  /** Writes a document. With `replaced`, fails if the document has changed since it was read. */
  async write(key: ConfigKey, content: string, replaced?: ConfigDocument): Promise<void> {
    const session = await this.#client.session();
    // The empty string would turn the comparison off.
    const casMd5 = replaced && (replaced.md5 || "0");
    await session.request("ConfigPublishRequest", { ...key, tenant: this.#tenant, content, casMd5, additionMap: {} });
  }

  /** Reports a document's content, initially and after each change, until `signal` aborts. */
  watch(key: ConfigKey, onContent: (content: string) => void, signal: AbortSignal): Promise<void> {
    let md5: string | undefined;
    let refreshing = Promise.resolve();
    const listen = async (session: NacosSession, isOn: boolean): Promise<boolean> => {
      const fields = { listen: isOn, configListenContexts: [{ ...key, tenant: this.#tenant, md5: md5 ?? "" }] };
      const answer = await session.request<{ changedConfigs?: unknown[] }>("ConfigBatchListenRequest", fields);
      return (answer.changedConfigs?.length ?? 0) > 0;
    };
    /** Listening takes the known version, and reports whether the document has changed since. */
    const readAndListen = async (session: NacosSession): Promise<void> => {
      for (let isStale = true; isStale && !signal.aborted;) {
        const document = await this.#read(session, key);
        const isNew = document.md5 !== md5;
        md5 = document.md5;
        if (signal.aborted) return;
        if (isNew) onContent(document.content);
        isStale = (await listen(session, true)) && isNew;
      }
    };
    const refresh = (session: NacosSession): Promise<void> =>
      (refreshing = refreshing.then(() => readAndListen(session)));
    return this.#client.subscribe(
      {
        key: `config ${key.group} ${key.dataId}`,
        async set(session, isOn) {
          if (isOn) await refresh(session);
          else await listen(session, false);
        },
        async onPush({ type, body }, session) {
          const { dataId, group } = body as ConfigKey;
          if (type === "ConfigChangeNotifyRequest" && dataId === key.dataId && group === key.group)
            await refresh(session);
        },
      },
      signal,
    );
  }

  async #read(session: NacosSession, key: ConfigKey): Promise<ConfigDocument> {
    try {
      const fields = { ...key, tenant: this.#tenant };
      const { content = "", md5 = "" } = await session.request<Partial<ConfigDocument>>("ConfigQueryRequest", fields);
      return { content, md5 };
    } catch (error) {
      if (hasNacosCode(error, nacosCodes.configNotFound)) return { content: "", md5: "" };
      throw error;
    }
  }
}
