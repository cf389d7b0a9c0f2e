import { type EtcdClient, EtcdError, etcdCodes } from "./etcd-client.ts";

/** Keys per response, so that a busy server answers within the request timeout, and an old one within its 4 MiB. */
const pageKeys = 500;

/** A key and its value, both in base64. */
export interface KeyValue {
  readonly key: string;
  readonly value?: string;
}

/** etcd's response to a range request. */
export interface RangeResponse {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
  /** The number of keys in the range, whatever the limit and the filters. */
  readonly count?: string;
}

/** Reads a whole range of keys in pages, all at the revision of the first. */
export async function readRange(client: EtcdClient, range: object, signal?: AbortSignal): Promise<RangeResponse> {
  const read = (fields?: object): Promise<RangeResponse> => {
    signal?.throwIfAborted();
    return client.call("/v3/kv/range", { ...range, ...fields });
  };
  let page = await read({ limit: pageKeys });
  const { header } = page;
  const kvs = [...(page.kvs ?? [])];
  try {
    while (page.more === true) {
      page = await read({ key: keyAfter(kvs.at(-1) as KeyValue), limit: pageKeys, revision: header.revision });
      kvs.push(...(page.kvs ?? []));
    }
  } catch (error) {
    // The revision was compacted meanwhile, which cannot happen to a single request.
    if (error instanceof EtcdError && error.code === etcdCodes.outOfRange) return read();
    throw error;
  }
  return { header, kvs };
}

function keyAfter({ key }: KeyValue): string {
  return btoa(`${atob(key)}\0`);
}

/** Encodes a key or value for etcd's JSON gateway. */
export function base64(value: string): string {
  return Buffer.from(value).toString("base64");
}

/** Decodes a key or value from etcd's JSON gateway. */
export function text(value: string): string {
  return Buffer.from(value, "base64").toString();
}
