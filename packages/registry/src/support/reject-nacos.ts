/** Explains that a `nacos://` address, as Dubbo's configuration has them, cannot be used here. @throws TypeError */
export function rejectNacos(address: unknown): void {
  if (typeof address === "string" && /^\s*nacos:\/\//i.test(address))
    throw new TypeError("Nacos is not supported as a URL: pass its host:port to nacosRegistry or dubboNacosRegistry");
}
