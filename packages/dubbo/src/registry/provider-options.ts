import { describeValue, type OptionNames } from "@pipit/core/internal";
import type { TlsOptions } from "@pipit/transport-tcp";
import type { ServiceSelector } from "./dubbo-url.ts";

/** How providers register, which Java calls `dubbo.application.register-mode`. */
export type RegisterMode = "all" | "interface" | "instance";

/** The options that all of Dubbo's registries share. */
export interface DubboServiceOptions {
  /** Application name, used by Dubbo 3's application-level discovery. Default `pipit`. */
  readonly application?: string | undefined;
  /**
   * How servers register, like Java's `dubbo.application.register-mode`: by `interface` (all Dubbo versions), by
   * application (`instance`, Dubbo 3 only), or both. Clients always read both. Default `all`.
   */
  readonly registerMode?: RegisterMode | undefined;
  /** Service version, as for `dubbo()`. Providers of other versions are ignored; `*` accepts all. Default: no version. */
  readonly version?: string | undefined;
  /** Service group, as for `dubbo()`. Providers of other groups are ignored; `*` accepts all. Default: no group. */
  readonly group?: string | undefined;
  /**
   * The `tls` of the clients' `dubbo()`, with which the registry asks a Dubbo 3 provider for its list of services.
   * Default: no TLS.
   */
  readonly providerTls?: TlsOptions | true | undefined;
}

/** The names of {@link DubboServiceOptions}. */
export const dubboServiceOptionNames: OptionNames<DubboServiceOptions> = {
  application: "string",
  registerMode: 1,
  version: "string",
  group: "string",
  providerTls: "object | true",
};

/** {@link DubboServiceOptions} with their defaults. */
export interface ServiceSettings extends ServiceSelector {
  readonly application: string;
  readonly registerMode: RegisterMode;
}

const registerModes: ReadonlySet<unknown> = new Set<RegisterMode>(["all", "interface", "instance"]);

/** Validates the options and fills in their defaults. @throws TypeError that names the invalid option */
export function serviceSettings(options: DubboServiceOptions): ServiceSettings {
  const { application = "pipit", registerMode = "all", version, group } = options;
  if (!registerModes.has(registerMode)) {
    throw new TypeError(
      `Option registerMode: expected "all", "interface" or "instance", got ${describeValue(registerMode)}`,
    );
  }
  if (!/^[^/\s,]+$/.test(application)) {
    throw new TypeError(
      `Option application is ${describeValue(application)}, expected a name without spaces, "/" and ","`,
    );
  }
  return { application, registerMode, version, group };
}
