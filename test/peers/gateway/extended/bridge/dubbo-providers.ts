/** The releases and protocols of the Java providers behind a gateway. */
export const dubboProviders = [
  { version: "3.3", scheme: "tri", protocol: "triple" },
  { version: "3.3", scheme: "dubbo", protocol: "dubbo" },
  { version: "3.2", scheme: "tri", protocol: "triple" },
  { version: "2.7", scheme: "dubbo", protocol: "dubbo" },
] as const;
